package core

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestARealmWithAFullIntakeDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Core{requests: newRequestQueue()}
		var order []string
		submit := func(realm string, session wamp.ID) {
			c.Submit(t.Context(), nil, realm, session, func(*control.Machine) { order = append(order, realm) })
		}
		go func() {
			for range MaxWaiting + 1 {
				submit("noisy", 1)
			}
		}()
		synctest.Wait()
		submit("quiet", 2) // If submit waits for room in the queue, synctest reports a deadlock.
		go c.SubmitAfterAllQueued(t.Context(), func(*control.Machine) { order = append(order, "last") })
		synctest.Wait()
		for c.requests.hasDue() {
			for _, r := range c.requests.take(maxRequestsPerStep) {
				r.do(nil)
			}
			synctest.Wait()
		}
		if got := slices.Index(order, "quiet"); got != 1 {
			t.Errorf("the request of the quiet realm has the position %d, want 1", got)
		}
		// The last request must follow all queued requests. The request that was still waiting for room may come after
		// it.
		if got := slices.Index(order, "last"); got <= MaxWaiting {
			t.Errorf("the request of SubmitAfterAllQueued has the position %d of %d, want above %d", got, len(order), MaxWaiting)
		}
	})
}

// countingLoop is an event loop that counts how often it is handed over.
type countingLoop struct{ handOvers int }

func (l *countingLoop) HandOver() { l.handOvers++ }

func TestEventLoopSignalsItsRequestsTogether(t *testing.T) {
	c := &Core{requests: newRequestQueue()}
	var via backlog.Via
	via.EnterLoop(&countingLoop{})
	for range minBatch {
		c.Submit(t.Context(), &via, "realm", 1, nil)
	}
	if len(c.Submitted()) != 0 {
		t.Error("the request queue signaled before the event loop flushed")
	}
	via.Flush()
	if len(c.Submitted()) != 1 {
		t.Error("the request queue did not signal when the event loop flushed")
	}
}

func TestEventLoopIsHandedOverOnlyIfTheIntakeIsFull(t *testing.T) {
	c := &Core{requests: newRequestQueue()}
	var via backlog.Via
	var loop countingLoop
	via.EnterLoop(&loop)
	for range MaxWaiting {
		c.Submit(t.Context(), &via, "realm", 1, nil)
	}
	if loop.handOvers != 0 {
		t.Error("the loop was handed over although there was room")
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	c.Submit(ended, &via, "realm", 1, nil)
	if loop.handOvers != 1 {
		t.Errorf("the loop was handed over %d times with a full queue, want 1", loop.handOvers)
	}
}
