package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

var withHistory = routertest.Config{Replicas: 3, Documents: strings.Replace(billingService, "\n---",
	"  eventHistory: [{uri: com.orders, limit: 1000}, {uri: com.short, limit: 1}]\n---", 1)}

// ledger stores events with their position, and refuses a lower term than the latest.
type ledger struct {
	mu       sync.Mutex
	term     uint64
	position string
	entries  []string
}

func (l *ledger) begin(term uint64) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.term = max(l.term, term)
	return l.position
}

func (l *ledger) store(term uint64, entry client.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if term < l.term {
		return
	}
	l.position = entry.Position
	if entry.Gap {
		l.entries = append(l.entries, "gap")
	} else if entry.Event != nil {
		l.entries = append(l.entries, fmt.Sprint(entry.Event.Args()[0]))
	}
}

func (l *ledger) expect(t *testing.T, want ...string) {
	t.Helper()
	time.Sleep(10 * time.Second)
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(l.entries, want) {
		t.Errorf("stored entries = %v, want %v", l.entries, want)
	}
}

// readInto returns an instance whose job stores the events of a topic.
func readInto(c *routertest.Cluster, l *ledger, name, topic string) *client.Service {
	service := newService(c, name, 0, 1)
	service.Procedure("com.billing.echo", echo)
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		for entry, err := range service.Events(ctx, topic, l.begin(lease.Term)) {
			if err != nil {
				return err
			}
			time.Sleep(10 * time.Millisecond)
			l.store(lease.Term, entry)
		}
		return nil
	})
	return service
}

func publish(t *testing.T, c *client.Client, topic string, value any) {
	t.Helper()
	if err := c.Publish(t.Context(), topic, value, client.PublishOptions{Acknowledge: true}); err != nil {
		t.Fatal(err)
	}
}

func TestEachEventTakesEffectOnce(t *testing.T) {
	routertest.Run(t, withHistory, func(t *testing.T, c *routertest.Cluster) {
		var l ledger
		stopFirst := startService(t, readInto(c, &l, "one", "com.orders"))
		crashing := readInto(c, &l, "two", "com.orders")
		var running sync.WaitGroup
		defer running.Wait()
		running.Go(func() { _ = crashing.Run(t.Context()) }) // The error is ignored, because the test closes the client to simulate a crash.
		receive(t, crashing.Ready())
		last := readInto(c, &l, "three", "com.orders")
		startService(t, last)
		time.Sleep(time.Second)

		publisher := dial(t, virtual(c, 2))
		steps := map[int]func(){20: stopFirst, 50: crashing.Client().Close, 120: func() { c.Restart(0) }, 160: func() { c.Restart(1) }}
		var want []string
		for i := range 200 {
			if step := steps[i]; step != nil {
				running.Go(step)
			}
			publish(t, publisher, "com.orders", i)
			want = append(want, fmt.Sprint(i))
			time.Sleep(100 * time.Millisecond)
		}
		publish(t, last.Client(), "com.orders", "own")
		l.expect(t, append(want, "own")...)
	})
}

func TestReadingReportsGaps(t *testing.T) {
	for topic, want := range map[string][]string{"com.short": {"a", "gap", "c", "d"}, "com.none": {"gap", "a", "gap", "d"}} {
		routertest.Run(t, withHistory, func(t *testing.T, c *routertest.Cluster) {
			var l ledger
			publisher := dial(t, virtual(c, 2))
			stop := startService(t, readInto(c, &l, "one", topic))
			time.Sleep(2 * time.Second)
			publish(t, publisher, topic, "a")
			time.Sleep(time.Second)
			stop()
			publish(t, publisher, topic, "b")
			publish(t, publisher, topic, "c")
			startService(t, readInto(c, &l, "two", topic))
			time.Sleep(2 * time.Second)
			publish(t, publisher, topic, "d")
			l.expect(t, want...)
		})
	}
}

func TestReadingEndsWithARefusal(t *testing.T) {
	routertest.Run(t, withHistory, func(t *testing.T, c *routertest.Cluster) {
		var failures []error
		for _, err := range newService(c, "one", 0).Events(t.Context(), "com.orders", "no position") {
			failures = append(failures, err)
		}
		if len(failures) != 1 || !errors.Is(failures[0], client.ErrInvalidArgument) {
			t.Errorf("reading failed with %v, want one ErrInvalidArgument", failures)
		}
	})
}

func TestRetainedEventCausesNoGap(t *testing.T) {
	for topic, want := range map[string][]string{"com.orders": {"retained", "live"}, "com.none": {"retained", "gap", "live"}} {
		routertest.Run(t, withHistory, func(t *testing.T, c *routertest.Cluster) {
			publisher := dial(t, virtual(c, 2))
			if err := publisher.Publish(t.Context(), topic, "retained", client.PublishOptions{Acknowledge: true, Retain: true}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			var l ledger
			var reading sync.WaitGroup
			t.Cleanup(reading.Wait)
			reading.Go(func() {
				for entry, err := range newService(c, "one", 0).Events(t.Context(), topic, "", client.SubscribeOptions{GetRetained: true}) {
					if err != nil {
						t.Error(err)
					}
					l.store(0, entry)
				}
			})
			time.Sleep(time.Second)
			publish(t, publisher, topic, "live")
			l.expect(t, want...)
		})
	}
}
