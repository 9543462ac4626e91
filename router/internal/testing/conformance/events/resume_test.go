package events_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// resumer reads a topic as EventSource does: each new connection resumes from the last event ID.
type resumer struct {
	t    *testing.T
	c    *routertest.Cluster
	path string
	id   string
}

func withResumer(t *testing.T, limit int, test func(t *testing.T, c *routertest.Cluster, r *resumer)) {
	t.Parallel()
	documents := routertest.OpenRealm + fmt.Sprintf("  http: {}\n  eventHistory: [{uri: h., match: prefix, limit: %d}]\n", limit)
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		r := &resumer{t: t, c: c, path: "h.t"}
		r.want(0)
		test(t, c, r)
	})
}

// read returns the arguments of up to n events that arrive within the given time. It returns the string "gap" for a gap notice.
func (r *resumer) read(replica, n int, within time.Duration) (got []string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), within)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.c.Address(replica)+"/realm1/events/"+r.path, nil)
	request.Header.Set("Last-Event-ID", r.id)
	answer, err := r.c.HTTP().Do(request)
	if err != nil {
		r.t.Error(err)
		return nil
	}
	defer func() { _ = answer.Body.Close() }()
	for lines := bufio.NewScanner(answer.Body); len(got) < n && lines.Scan(); {
		var event struct{ Args []string }
		switch field, value, _ := strings.Cut(lines.Text(), ": "); {
		case field == "id":
			r.id = value
		case field == "event":
			got = append(got, value)
		case field == "data" && json.Unmarshal([]byte(value), &event) == nil:
			got = append(got, event.Args...)
		}
	}
	return got
}

func (r *resumer) want(replica int, want ...string) {
	r.t.Helper()
	if got := r.read(replica, 1000, 8*time.Second); !slices.Equal(got, want) {
		r.t.Errorf("replica %d sends %q, want %q", replica, got, want)
	}
}

func (r *resumer) publish(replica int, topic string, options map[string]any, values ...string) {
	r.t.Helper()
	publisher := r.c.Join(replica)
	for _, v := range values {
		if _, err := publisher.Publish(topic, options, v); err != nil {
			r.t.Error(err)
		}
	}
	time.Sleep(50 * time.Millisecond)
}

func TestResumeWithPublishersAtThreeReplicas(t *testing.T) {
	withResumer(t, 1000, func(t *testing.T, c *routertest.Cluster, r *resumer) {
		const publishers, each = 6, 100
		for i := range publishers {
			publisher := c.Join(i)
			go func() {
				for k := range each {
					_ = publisher.Tell("h.t", fmt.Sprint(i, k))
					time.Sleep(20 * time.Millisecond)
				}
			}()
		}
		var next [publishers]int
		for replica, got := 0, []string{""}; len(got) > 0; replica++ {
			got = r.read(replica, 7, time.Second)
			for _, v := range got {
				var i, k int
				if _, err := fmt.Sscan(v, &i, &k); err != nil || k != next[i] {
					t.Fatalf("got the event %q out of order; the next numbers by publisher are %v", v, next)
				}
				next[i]++
			}
		}
		if slices.Min(next[:]) != each {
			t.Errorf("the event counts by publisher are %v, want %d each", next, each)
		}
	})
}

func TestResumeAfterARollout(t *testing.T) {
	withResumer(t, 3, func(_ *testing.T, c *routertest.Cluster, r *resumer) {
		late := *r
		r.publish(0, "h.t", nil, "a", "b")
		r.want(1, "a", "b")
		for i, v := range []string{"c", "d", "e"} {
			r.publish(i, "h.t", nil, v)
			c.Restart(i)
		}
		r.want(2, "c", "d", "e")
		late.want(0, "gap", "c", "d", "e")
		time.Sleep(10 * time.Second) // Allow time for a false gap notice: routers that left in order must not count as crashed.
		late.want(1)
		r.want(0)
	})
}

func TestResumeAfterTheLossOfAllReplicas(t *testing.T) {
	withResumer(t, 10, func(_ *testing.T, c *routertest.Cluster, r *resumer) {
		r.publish(0, "h.t", nil, "lost")
		for i := range 3 {
			c.Kill(i)
		}
		c.Start(0, 1, 2)
		c.Settle()
		r.publish(0, "h.t", nil, "new")
		r.want(1, "gap", "new")
	})
}

func TestEventThatACrashedReplicaHadNotPassedOn(t *testing.T) {
	withResumer(t, 10, func(_ *testing.T, c *routertest.Cluster, r *resumer) {
		c.Split(0)
		r.publish(0, "h.t", nil, "lost")
		c.Kill(0)
		time.Sleep(20 * time.Second)
		r.want(1, "gap")
		r.want(2)
	})
}

// A stream that stays connected gets the events of the other side when a split heals.
func TestStreamAcrossASplit(t *testing.T) {
	for limit, want := range map[int][]string{10: {"a", "b", "c"}, 2: {"gap", "b", "c"}} {
		t.Run(fmt.Sprint(limit), func(t *testing.T) {
			withResumer(t, limit, func(t *testing.T, c *routertest.Cluster, r *resumer) {
				got := make(chan []string)
				go func() { got <- r.read(0, 10, 20*time.Second) }()
				c.Split(0)
				time.Sleep(4 * time.Second)
				r.publish(1, "h.t", nil, "a", "b", "c")
				c.Heal()
				if got := <-got; !slices.Equal(got, want) {
					t.Errorf("streamed events = %q, want %q", got, want)
				}
			})
		})
	}
}

func TestResumeKeepsAudiencesTestamentsAndRetainedEvents(t *testing.T) {
	withResumer(t, 10, func(t *testing.T, c *routertest.Cluster, r *resumer) {
		r.publish(1, "h.t", map[string]any{"eligible_authrole": []any{"other"}}, "private")
		r.publish(1, "h.t", map[string]any{"retain": true}, "retained")
		if _, err := c.Join(2).Call("wamp.session.add_testament", "h.t", []any{"testament"}, map[string]any{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		c.Kill(2)
		time.Sleep(7 * time.Second)
		r.path = "h.t?get_retained=true"
		r.want(1, "retained", "testament", "gap")

		r.path, r.id = "state?get_retained=true", ""
		for i, v := range []string{"old", "new"} {
			r.publish(0, "state", map[string]any{"retain": true}, v)
			r.want(i, v)
		}
	})
}

func TestHistoryAfterAPosition(t *testing.T) {
	withResumer(t, 2, func(t *testing.T, c *routertest.Cluster, r *resumer) {
		id, err := c.Join(0).Subscribe("h.t", func(*wamptest.Message) {})
		if err != nil {
			t.Fatal(err)
		}
		var at any = ""
		for i, step := range []struct {
			publish []string
			events  int
			gap     bool
		}{{[]string{"early"}, 0, false}, {[]string{"a", "b"}, 2, false}, {[]string{"c", "d", "e"}, 2, true}, {nil, 0, false}} {
			r.publish(i, "h.t", nil, step.publish...)
			m, err := c.Join(i+1).CallWith("wamp.subscription.get_events", []any{id}, map[string]any{"position": at})
			if err != nil || len(m.Args) != step.events || m.Kwargs["gap"] != step.gap {
				t.Fatalf("after publishing %v, get_events returned %+v, %v, want %d events and gap = %v", step.publish, m, err, step.events, step.gap)
			}
			at = m.Kwargs["position"]
		}
		if _, err := c.Join(0).CallWith("wamp.subscription.get_events", []any{id}, map[string]any{"position": "x"}); err == nil {
			t.Error("a malformed position was accepted")
		}
	})
}

// EventSource never reconnects after a status other than 200, so a temporary refusal has status 200 and a retry field.
func TestTemporaryRefusalOfEventSource(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{Documents: routertest.OpenRealm + "  http: {}\n", Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
		if err := json.Unmarshal([]byte(`{"limits": {"messagesPerSecond": 1, "messageBurst": 1}}`), c); err != nil {
			t.Error(err)
		}
	}}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		get := func(accept string) *http.Response {
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Address(0)+"/realm1/events/a.b", nil)
			request.Header.Set("Accept", accept)
			answer, err := c.HTTP().Do(request)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = answer.Body.Close() })
			return answer
		}
		get("*/*")
		if answer := get("*/*"); answer.StatusCode != http.StatusTooManyRequests {
			t.Fatalf("a request that accepts */* got %s, want 429", answer.Status)
		}
		answer := get("text/event-stream")
		if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || !strings.Contains(string(text), "\nretry: ") {
			t.Errorf("an EventSource request got %s %q, want 200 with a retry field", answer.Status, text)
		}
	})
}

func TestResumeBeyondTheHistory(t *testing.T) {
	withResumer(t, 2, func(_ *testing.T, _ *routertest.Cluster, r *resumer) {
		wider, estimate := *r, *r
		r.path, wider.path = "h.t?get_retained=true", "h?match=prefix"
		wider.want(1, "gap")
		r.publish(0, "h.t", map[string]any{"retain": true}, "state")
		r.publish(0, "h.t", nil, "a", "b")
		r.want(1, "state", "gap", "a", "b")
		estimate.id = "1-1"
		estimate.want(2, "gap", "a", "b")

		estimate.id = fmt.Sprint("1-", time.Now().Add(time.Hour).UnixMicro())
		time.AfterFunc(time.Second, func() { r.publish(0, "h.t", nil, "live") })
		estimate.want(2, "live")
	})
}
