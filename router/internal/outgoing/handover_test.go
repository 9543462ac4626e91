package outgoing

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// link connects a router to others, and returns their members. A nil router never answers, like one that is frozen.
func (h *hooks) link(others ...*hooks) (members []*registry.Member) {
	self := &registry.Member{}
	routers := map[*registry.Member]*hooks{}
	for _, other := range others {
		m := &registry.Member{}
		m.Up.Store(true)
		members = append(members, m)
		routers[m] = other
		if other != nil {
			other.peers.Send = func(_ *registry.Member, content string) bool {
				h.ReceiveNote(m, content)
				return true
			}
		}
	}
	h.peers = Peers{
		Live: func() []*registry.Member { return slices.Clone(members) },
		Send: func(to *registry.Member, content string) bool {
			if routers[to] != nil {
				routers[to].ReceiveNote(self, content)
			}
			return true
		},
	}
	return members
}

func (h *hooks) publishIDs(text string, ids ...wamp.ID) {
	for _, id := range ids {
		h.Exporter("realm")(&events.Event{Topic: "a", Publication: id, Payload: wamp.MustPayload(wamp.CBOR, []any{text}, nil)})
	}
}

// drainFor drains for at most timeout, and returns the time that it took.
func (h *hooks) drainFor(timeout time.Duration) time.Duration {
	began := time.Now()
	ctx, cancel := context.WithTimeout(h.t.Context(), timeout)
	defer cancel()
	h.Drain(ctx)
	return time.Since(began)
}

// wantAfterRecovery makes the receiver accept requests, and checks the ids that it then gets.
func (h *hooks) wantAfterRecovery(want ...string) {
	h.t.Helper()
	failed := len(h.answer(http.StatusOK))
	time.Sleep(time.Minute)
	if got := h.answer(http.StatusOK)[failed:]; !slices.Equal(got, want) {
		h.t.Errorf("the receiver got %v, want %v", got, want)
	}
}

func TestHandedEventsPrecedeNewerOnes(t *testing.T) {
	for name, row := range map[string]struct {
		status  int
		timeout time.Duration
	}{
		"the receiver fails":           {500, 20 * time.Second},
		"the receiver hangs":           {0, 20 * time.Second},
		"the drain's time was used up": {0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withHooks(t, row.status, func(t *testing.T, stopping *hooks) {
				other := newHooks(t, 500)
				stopping.link(nil, other)
				stopping.publishIDs(strings.Repeat("x", batchBytes/2), 1, 2)
				time.Sleep(time.Second)
				other.publishIDs("newer", 3)
				if took := stopping.drainFor(row.timeout); took > 10*time.Second {
					t.Errorf("the drain took %v, want it to end with the handover", took)
				}
				stopping.wantAfterRecovery()
				other.wantAfterRecovery("1", "2", "3")
			})
		})
	}
}

func TestHandoverSpreadsEventsThatFitNoSingleQueue(t *testing.T) {
	withHooks(t, 500, func(t *testing.T, stopping *hooks) {
		full, roomy := newHooks(t, 500), newHooks(t, 500)
		stopping.link(full, roomy)
		stopping.publishIDs("", 1, 2, 3)
		time.Sleep(time.Second)
		full.publishIDs("", 4, 5)
		roomy.publishIDs("", 6)
		stopping.drainFor(20 * time.Second)
		roomy.wantAfterRecovery("1", "2", "6")
		full.wantAfterRecovery("3", "4", "5")
	})
}

func TestEventsStayUnlessARouterConfirmsThem(t *testing.T) {
	for name, prevent := range map[string]func(*hooks, *registry.Member){
		"it stops too":         func(h *hooks, _ *registry.Member) { h.drainFor(0) },
		"it announces a stop":  func(_ *hooks, m *registry.Member) { m.Draining.Store(true) },
		"it lacks the webhook": func(h *hooks, _ *registry.Member) { h.declare(1, "b") },
		"it has no memory": func(h *hooks, _ *registry.Member) {
			h.publishIDs(strings.Repeat("x", 600<<10), 3)
		},
		"its confirmations are lost": func(h *hooks, _ *registry.Member) {
			send := h.peers.Send
			h.peers.Send = func(to *registry.Member, content string) bool {
				return h.all[webhookKey{"realm", "a"}].queued.Load() == 0 && send(to, content)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHooks(t, 500, func(t *testing.T, stopping *hooks) {
				other := newHooks(t, 500)
				prevent(other, stopping.link(other, nil)[0])
				stopping.publishIDs("", 1, 2)
				const timeout = 5 * time.Second
				if took := stopping.drainFor(timeout); took < timeout || took > timeout+handoverOvertime {
					t.Errorf("the drain took %v, want %v and at most the overtime", took, timeout)
				}
				stopping.wantAfterRecovery("1", "2")
			})
		})
	}
}

func TestHandedEventsKeepTheirAge(t *testing.T) {
	withHooks(t, 500, func(t *testing.T, stopping *hooks) {
		other := newHooks(t, 500)
		stopping.link(other)
		stopping.publishIDs("", 1)
		time.Sleep(59 * time.Minute)
		stopping.drainFor(20 * time.Second)
		other.want("expired", 0)
		time.Sleep(time.Minute)
		synctest.Wait()
		other.want("expired", 1)
	})
}
