package dealer

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee's queue is bounded. When it is full, the next caller blocks until there is room.
func TestQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, map[string]any{"concurrency": 1})
		for request := wamp.ID(1); request <= maxQueued+1; request++ {
			p.call(request, nil)
		}
		if n := p.callee.dealer.Counts().Queued; n != maxQueued {
			t.Errorf("Queued = %d, want %d", n, maxQueued)
		}
		var yielded sync.WaitGroup
		yielded.Go(func() {
			time.Sleep(3 * time.Second)
			p.yield(1)
		})
		began := time.Now()
		p.call(maxQueued+2, nil)
		yielded.Wait()
		if took := time.Since(began); took < 3*time.Second || took > 3*time.Second+queuePoll {
			t.Errorf("the caller was held for %v, want 3s plus at most queuePoll", took)
		}
		for request := wamp.ID(2); request <= maxQueued+2; request++ {
			p.yield(request)
		}
		if sent := p.caller.conn.Sent(); len(sent) != maxQueued+2 {
			t.Errorf("the caller got %d answers, want %d", len(sent), maxQueued+2)
		}
		if n := p.callee.dealer.Counts().Queued; n != 0 {
			t.Errorf("Queued = %d after all answers, want 0", n)
		}
	})
}

func TestQueueIsBoundedInBytes(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	big := wamp.MustPayload(wamp.MessagePack, []any{make([]byte, maxQueuedBytes/2)}, nil)
	var caller answers
	var err error
	for i := 0; err == nil && i < 10; i++ {
		err = p.callee.Deliver(&calls.Delivery{Registration: id, Caller: &caller, Payload: big, Flags: calls.Queue})
		if i == 2 && !errors.Is(err, calls.ErrBusy) || i < 2 && err != nil {
			t.Errorf("delivery %d returned %v, want nil for deliveries 0 and 1, and ErrBusy for delivery 2", i, err)
		}
	}
	p.callee.Leave()
}

// The smaller of the declared and the requested concurrency applies. A changed declaration applies at once, and
// counts the invocations that are already open.
func TestDeclaredConcurrency(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 3})
	declare := func(n int) {
		t.Helper()
		declared := map[wamp.ID]int{id: n}
		if n == 0 {
			declared = nil
		}
		if !p.callee.dealer.SetConcurrency(declared) {
			t.Errorf("SetConcurrency with the new limit %d reported no change", n)
		}
		if p.callee.dealer.SetConcurrency(declared) {
			t.Errorf("SetConcurrency with the unchanged limit %d reported a change", n)
		}
		p.callee.ApplyDeclared()
	}
	open := func(want string) {
		t.Helper()
		if got := types(p.callee.conn.Sent()); got != want {
			t.Errorf("the callee was sent %q, want %q", got, want)
		}
	}
	for request := wamp.ID(1); request <= 10; request++ {
		p.call(request, nil)
	}
	open("INVOCATION INVOCATION INVOCATION")
	declare(5) // the callee's own limit of 3 still applies
	open("")
	declare(1)
	p.yield(1)
	p.yield(2)
	open("")
	p.yield(3)
	open("INVOCATION")
	declare(2)
	open("INVOCATION")
	declare(0)
	open("INVOCATION")
	p.callee.Register(&wamp.Message{Type: wamp.Register, Request: 2, URI: uri})
	open("REGISTERED INVOCATION INVOCATION INVOCATION INVOCATION")
	declare(2)
	p.call(11, nil)
	for request := wamp.ID(4); request <= 8; request++ {
		p.yield(request)
	}
	open("") // two earlier invocations are still open, and fill the new limit
	p.yield(9)
	open("INVOCATION")
}
