package figures

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const longHistory, shortHistory = "com.example.long", "com.example.short"

// eventTally counts events by their argument, and gap notices as "gap".
type eventTally struct {
	mu   sync.Mutex
	seen map[string]int
}

func (t *eventTally) add(v string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen == nil {
		t.seen = map[string]int{}
	}
	t.seen[v]++
}

func (t *eventTally) row(who string, published *eventTally) Row {
	t.mu.Lock()
	defer t.mu.Unlock()
	lost, repeated, gaps := 0, 0, t.seen["gap"]
	for v := range published.seen {
		lost, repeated = lost+max(0, 1-t.seen[v]), repeated+max(0, t.seen[v]-1)
	}
	return Row{
		"20 rollouts, publishers at 3 replicas, " + who + ": events lost, repeated; gap notices", "0, 0; 0",
		fmt.Sprintf("%d, %d of %s; %d", lost, repeated, grouped(int64(len(published.seen))), gaps), lost+repeated+gaps == 0 && len(published.seen) > 0,
	}
}

// resume rolls the replicas while a stream and the Go client follow a topic.
func resume(ctx context.Context, b *Bench) ([]Row, error) {
	r := openRealm()
	r.Spec.HTTP = &v1alpha1.HTTPAccess{}
	r.Spec.EventHistory = []v1alpha1.EventHistory{{URI: longHistory}, {URI: shortHistory, Limit: new(int32(1))}}
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Documents: []any{r}}))
	if err != nil {
		return nil, err
	}
	defer c.close()
	var published, stream, tooShort, followed eventTally
	var streams, publishers sync.WaitGroup
	reading, stopReading := context.WithCancel(ctx)
	publishing, stopPublishing := context.WithCancel(ctx)
	defer stopReading()
	defer stopPublishing()
	streams.Go(func() { c.readStream(reading, longHistory, &stream) })
	streams.Go(func() { c.readStream(reading, shortHistory, &tooShort) })
	var addresses []string
	for _, r := range c.Replicas {
		addresses = append(addresses, "tcp://"+r.Address)
	}
	follower, err := client.Dial(ctx, client.Config{Addresses: addresses, Realm: realm, NetDial: c.Dial})
	if err != nil {
		return nil, err
	}
	defer follower.Close()
	if _, err := follower.Follow(ctx, longHistory, func(e *client.Event) { followed.add(fmt.Sprint(e.Args()...)) }, func() { followed.add("gap") }); err != nil {
		return nil, err
	}
	if err := c.pause(2 * time.Second); err != nil {
		return nil, err
	}
	for i := range addresses {
		publisher, err := client.Dial(ctx, client.Config{Addresses: addresses[i : i+1], Realm: realm, NetDial: c.Dial})
		if err != nil {
			return nil, err
		}
		defer publisher.Close()
		publishers.Go(func() {
			for n := 0; publishing.Err() == nil && c.pause(20*time.Millisecond) == nil; n++ {
				v := fmt.Sprint(i, "-", n)
				_ = publisher.Publish(publishing, shortHistory, v) // only its gaps count
				if publisher.Publish(publishing, longHistory, v, client.Options{"acknowledge": true}) == nil {
					published.add(v)
				}
			}
		})
	}
	for i := range 20 * len(c.Replicas) {
		r := c.Replicas[i%len(c.Replicas)]
		before := member(r)
		for _, step := range []func() error{r.Terminate, func() error { return c.again(r, before) }, func() error { return c.agree() }} {
			if err := step(); err != nil {
				return nil, err
			}
		}
	}
	stopPublishing()
	publishers.Wait()
	if err := c.pause(5 * time.Second); err != nil {
		return nil, err
	}
	stopReading()
	streams.Wait()
	gaps := tooShort.seen["gap"]
	return []Row{
		stream.row("an event stream", &published), followed.row("the Go client", &published),
		{"the same with a history of one event: gap notices", "some", fmt.Sprint(gaps), gaps > 0},
	}, nil
}

// readStream reads a topic as EventSource does, at one replica after the other.
func (c *cluster) readStream(ctx context.Context, topic string, got *eventTally) {
	web := http.Client{Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}
	last := ""
	for i := 0; ctx.Err() == nil && c.pause(300*time.Millisecond) == nil; i++ {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Replicas[i%len(c.Replicas)].Address+"/"+realm+"/events/"+topic, nil)
		if err != nil {
			return
		}
		request.Header.Set("Last-Event-ID", last)
		answer, err := web.Do(request)
		if err != nil {
			continue
		}
		fields := map[string]string{}
		for lines := bufio.NewScanner(answer.Body); lines.Scan(); {
			if name, value, _ := strings.Cut(lines.Text(), ": "); lines.Text() != "" {
				fields[name] = value
				continue
			}
			var event struct{ Args [1]string }
			if fields["event"] != "" {
				got.add(fields["event"])
			} else if json.Unmarshal([]byte(fields["data"]), &event) == nil {
				got.add(event.Args[0])
			}
			if fields["id"] != "" {
				last = fields["id"]
			}
			clear(fields)
		}
		_ = answer.Body.Close()
	}
}
