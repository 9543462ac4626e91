package outgoing

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// hooks is a Webhooks instance with an in-memory receiver, so that tests can run in virtual time.
type hooks struct {
	*Webhooks
	t *testing.T

	mu     sync.Mutex
	status int      // the status of responses; 0 means that the receiver never responds
	ids    []string // the Webhook-Id of each request received
}

func withHooks(t *testing.T, status int, test func(t *testing.T, h *hooks)) {
	synctest.Test(t, func(t *testing.T) { test(t, newHooks(t, status)) })
}

// newHooks returns a router without peers that has the webhooks a and b.
func newHooks(t *testing.T, status int) *hooks {
	alone := Peers{Live: func() []*registry.Member { return nil }}
	h := &hooks{t: t, status: status, Webhooks: NewWebhooks(&Client{}, budget.New(8<<20, nil), alone, slog.New(slog.DiscardHandler))}
	h.client.current.Store(&http.Client{Transport: h})
	t.Cleanup(func() {
		h.Close()
		if h.memory.Used() != 0 {
			t.Errorf("%d bytes are still charged after Close, want 0", h.memory.Used())
		}
	})
	h.declare(1, "a", "b")
	return h
}

func (h *hooks) RoundTrip(r *http.Request) (*http.Response, error) {
	h.mu.Lock()
	h.ids = append(h.ids, r.Header.Get("Webhook-Id"))
	response := &http.Response{StatusCode: h.status, Header: http.Header{}, Body: http.NoBody}
	h.mu.Unlock()
	switch response.StatusCode {
	case 0:
		<-r.Context().Done()
		return nil, r.Context().Err()
	case http.StatusTooManyRequests:
		response.Header.Set("Retry-After", "120")
	}
	return response, nil
}

func (h *hooks) declare(concurrency int, topics ...string) {
	p := &Plan{webhooks: map[webhookKey]*webhookSpec{}}
	for _, topic := range topics {
		p.webhooks[webhookKey{"realm", topic}] = &webhookSpec{
			url: "http://a.test", timeout: 30 * time.Second, uri: topic, maxAge: time.Hour, queueLength: 3, concurrency: concurrency,
		}
	}
	h.Apply(p)
}

// publish publishes events with the ids 1 to n.
func (h *hooks) publish(topic string, n int, args ...any) {
	for i := range n {
		h.Exporter("realm")(&events.Event{Topic: topic, Publication: wamp.ID(i + 1), Payload: wamp.MustPayload(wamp.JSON, args, nil)})
	}
}

// answer sets the status of further responses, and returns the ids of the requests until now.
func (h *hooks) answer(status int) []string {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.status = status
	return slices.Clone(h.ids)
}

func (h *hooks) want(outcome string, want uint64) {
	h.t.Helper()
	synctest.Wait()
	var got uint64
	for _, s := range h.Stats() {
		got += s.Events[outcome]
	}
	if got != want {
		h.t.Errorf("%s: %d events, want %d", outcome, got, want)
	}
}

func TestEventsSurviveAnOutageInOrder(t *testing.T) {
	for _, status := range []int{0, 302, 401, 404, 500} {
		withHooks(t, status, func(t *testing.T, h *hooks) {
			h.publish("a", 5)
			time.Sleep(10 * time.Minute)
			if n := len(h.answer(204)); n < 10 || n > 40 {
				t.Errorf("status %d: %d attempts in ten minutes, want 10 to 40", status, n)
			}
			time.Sleep(2 * time.Minute)
			if ids := slices.Compact(h.answer(204)); !slices.Equal(ids, []string{"1", "2", "3"}) {
				t.Errorf("status %d: sent %v, want the events 1, 2 and 3", status, ids)
			}
			h.want("delivered", 3)
			h.want("overflow", 2)
		})
	}
}

func TestEventsAreRejectedOrExpire(t *testing.T) {
	withHooks(t, 422, func(t *testing.T, h *hooks) {
		h.publish("a", 2)
		time.Sleep(time.Second)
		h.want("rejected", 2)
		if ids := strings.Join(h.answer(500), ""); ids != "111222" {
			t.Errorf("sent %s, want each event three times", ids)
		}
		h.publish("a", 3)
		time.Sleep(time.Hour - time.Second)
		h.want("expired", 0)
		time.Sleep(time.Second)
		h.want("expired", 3)
	})
}

func TestEachQueueHasItsShareOfMemory(t *testing.T) {
	withHooks(t, 500, func(_ *testing.T, h *hooks) {
		large := strings.Repeat("x", 300<<10)
		h.publish("a", 3, large)
		h.want("overflow", 2)
		h.publish("b", 1, large)
		h.want("overflow", 2)
	})
}

func TestRetryAfterChangesAndDrain(t *testing.T) {
	withHooks(t, 429, func(t *testing.T, h *hooks) {
		h.publish("a", 3)
		time.Sleep(time.Minute)
		h.declare(1, "a")
		if ids := h.answer(429); len(ids) != 1 {
			t.Errorf("sent %v before Retry-After was over, want only the first attempt", ids)
		}
		h.declare(2, "a")
		if ids := slices.Sorted(slices.Values(h.answer(429))); !slices.Equal(ids, []string{"1", "1", "2"}) {
			t.Errorf("sent %v after a change to concurrency 2, want event 1 twice and event 2 once", ids)
		}
		drain := func() {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			h.Drain(ctx)
		}
		drain()
		h.want("delivered", 0)
		h.answer(200)
		drain()
		h.want("delivered", 3)
	})
}

func TestGoneSuspendsAWebhook(t *testing.T) {
	t.Parallel()
	withHooks(t, http.StatusGone, func(t *testing.T, h *hooks) {
		h.publish("a", 3)
		time.Sleep(pauseAfterStatusGone - time.Second)
		if ids := h.answer(http.StatusGone); len(ids) != 1 {
			t.Errorf("sent %v to a URL that is gone, want only the first attempt", ids)
		}
		time.Sleep(time.Second)
		h.want("rejected", 2)
		h.answer(http.StatusOK)
		h.declare(2, "a")
		h.want("delivered", 1)
	})
}
