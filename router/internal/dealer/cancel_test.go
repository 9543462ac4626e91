package dealer

import (
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In any race of cancellation and delivery, the caller gets one answer, and a callee that got the call gets an INTERRUPT.
func TestCancelMeetsDelivery(t *testing.T) {
	p := newPair(t, nil)
	deliver := p.realm.call
	var delivered sync.WaitGroup
	p.realm.call = func(c *calls.Call) calls.Waiter {
		own := *c
		delivered.Go(func() { deliver(&own) }) // deliver asynchronously, as the cluster does on a retry
		return nil
	}
	for request := wamp.ID(1); request <= 2000; request++ {
		mode := []string{"killnowait", "kill"}[request%2]
		p.call(request, nil)
		p.cancel(request, mode)
		delivered.Wait()
		invocations, interrupts := 0, 0
		for _, m := range p.callee.conn.Sent() {
			switch m.Type {
			case wamp.Invocation:
				invocations++
			case wamp.Interrupt:
				interrupts++
				p.callee.Error(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: wamp.ErrCanceled})
			}
		}
		if invocations != interrupts {
			t.Fatalf("%s: %d invocations, %d interrupts, want equal numbers", mode, invocations, interrupts)
		}
		if sent := p.caller.conn.Sent(); len(sent) != 1 || sent[0].URI != wamp.ErrCanceled {
			t.Fatalf("%s: the caller was sent %q, want one canceled error", mode, types(sent))
		}
	}
	if calls, _ := p.caller.OpenCalls(); calls != 0 {
		t.Errorf("%d calls are open, want 0", calls)
	}
	if _, open := p.callee.OpenCalls(); open != 0 {
		t.Errorf("%d invocations are open, want 0", open)
	}
}

// Canceling a call that runs on another replica uses the number of its latest attempt.
func TestCancelElsewhere(t *testing.T) {
	var canceled []uint64
	r := &realm{
		call: func(c *calls.Call) calls.Waiter {
			c.Caller.Sent(6)
			c.Caller.Sent(7)
			return nil
		},
		cancel: func(call uint64, i *calls.Interruption) {
			canceled = append(canceled, call)
			if i.Mode == calls.Kill {
				i.Caller.Answer(&calls.Answer{})
			}
		},
	}
	caller := join(t, r)
	for i, mode := range []string{"kill", "killnowait", "skip"} {
		request := wamp.ID(i + 1)
		caller.Call(&wamp.Message{Type: wamp.Call, Request: request, URI: uri})
		caller.Cancel(&wamp.Message{Type: wamp.Cancel, Request: request, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"mode": mode})})
	}
	if sent := caller.conn.Sent(); types(sent) != "RESULT ERROR ERROR" || len(canceled) != 3 || canceled[0] != 7 {
		t.Errorf("sent %s, canceled %v, want RESULT ERROR ERROR and three cancellations of attempt 7", types(sent), canceled)
	}
	caller.Call(&wamp.Message{Type: wamp.Call, Request: 4, URI: uri})
	caller.Leave()
	if len(canceled) != 4 || len(caller.conn.Sent()) != 0 {
		t.Errorf("when the caller left, %d calls were canceled, want 1 and no message to the caller", len(canceled)-3)
	}
}

// A call canceled with kill fails when the cluster tries to send it again. No callee has it, and a new attempt
// would never be interrupted.
func TestKilledCallIsNotSentAgain(t *testing.T) {
	var sent calls.Caller
	caller := join(t, &realm{
		call: func(c *calls.Call) calls.Waiter {
			sent = c.Caller
			sent.Sent(1)
			return nil
		},
		cancel: func(uint64, *calls.Interruption) {}, // the cancellation has no effect, because the call is already being handed back
	})
	caller.Call(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri})
	caller.Cancel(&wamp.Message{Type: wamp.Cancel, Request: 1, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"mode": "kill"})})
	if !sent.Open() {
		t.Error("the call ended on CANCEL with mode kill, want it open until the callee answers")
	}
	sent.Sent(2)
	if got := caller.conn.Sent(); sent.Open() || types(got) != "ERROR" || got[0].URI != wamp.ErrCanceled {
		t.Errorf("after the second attempt: open %v, sent %s, want false and a canceled error", sent.Open(), types(got))
	}
}

// Repeating a CANCEL with mode kill sends the callee no further INTERRUPT.
func TestKillIsToldOnce(t *testing.T) {
	p := newPair(t, nil)
	p.call(1, nil)
	for range 3 {
		p.cancel(1, "kill")
	}
	p.expect(t, "", "INVOCATION INTERRUPT")
	p.yield(1)
	p.expect(t, "RESULT", "")
}
