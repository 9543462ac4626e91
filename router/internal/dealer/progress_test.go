package dealer

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The further pieces of a queued progressive call are delivered after its first piece, in order.
func TestPiecesWaitBehindTheirCall(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	p.call(1, nil)
	var waits, other answers
	first := delivery(&waits)
	first.Flags = calls.Progress | calls.Queue
	if err := p.callee.Deliver(first); err != nil {
		t.Fatal(err)
	}
	if err := p.callee.Continue(&calls.Delivery{Caller: &waits, Flags: calls.Progress}); err != nil {
		t.Fatal(err)
	}
	if err := p.callee.Continue(&calls.Delivery{Caller: &waits}); err != nil {
		t.Fatal(err)
	}
	if err := p.callee.Continue(&calls.Delivery{Caller: &other}); err != nil {
		t.Errorf("Continue() of an unknown call = %v, want nil", err)
	}
	p.expect(t, "", "INVOCATION")
	p.yield(1)
	sent := p.callee.conn.Sent()
	if types(sent) != "INVOCATION INVOCATION INVOCATION" || sent[0].Request != 2 || sent[2].Request != 2 || sent[2].ID != id {
		t.Fatalf("sent %s, want three INVOCATION messages of request 2", types(sent))
	}
	for i, want := range []any{true, true, nil} {
		if got := wamptest.Details(sent[i])["progress"]; got != want {
			t.Errorf("piece %d has progress %v, want %v", i, got, want)
		}
	}
}

// A progressive call that is interrupted because a piece cannot be converted keeps its place until the callee answers.
func TestCallWithARefusedPieceKeepsItsPlace(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	var upload answers
	first := delivery(&upload)
	first.Flags = calls.Progress
	if err := p.callee.Deliver(first); err != nil {
		t.Fatal(err)
	}
	malformed := wamp.Payload{Format: wamp.CBOR, Args: []byte{0x81, 0x1c}}
	if err := p.callee.Continue(&calls.Delivery{Caller: &upload, Flags: calls.Progress, Payload: malformed}); err != nil {
		t.Fatal(err)
	}
	p.call(1, nil)
	p.expect(t, "", "INVOCATION INTERRUPT")
	p.yield(1)
	p.expect(t, "", "INVOCATION")
}

// A caller that does not read its progressive results slows its callee down, but does not stop it.
func TestProgressToACallerThatTakesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, nil)
		p.call(1, map[string]any{"receive_progress": true})
		p.caller.conn.SetFull(true)
		began := time.Now()
		for range 5 {
			p.callee.Yield(&wamp.Message{Type: wamp.Yield, Request: 1, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"progress": true})})
		}
		if took := time.Since(began); took.Truncate(time.Second) != soleStreamStallAfter {
			t.Errorf("five results took %v, want one wait of %v", took, soleStreamStallAfter)
		}
		p.yield(1)
		p.expect(t, "RESULT RESULT RESULT RESULT RESULT RESULT", "INVOCATION")
	})
}

// No progressive result follows the final answer of a call, in any race between the callee and the timeout.
func TestNoProgressAfterTheEnd(t *testing.T) {
	p := newPair(t, nil)
	for request := wamp.ID(1); request <= 200; request++ {
		p.call(request, map[string]any{"receive_progress": true, "timeout": 1})
		for _, m := range p.callee.conn.Sent() {
			if m.Type != wamp.Invocation {
				continue
			}
			for end := time.Now().Add(2 * time.Millisecond); time.Now().Before(end); {
				p.callee.Yield(&wamp.Message{Type: wamp.Yield, Request: m.Request, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"progress": true})})
			}
			p.yield(m.Request)
		}
		for calls, _ := p.caller.OpenCalls(); calls > 0; calls, _ = p.caller.OpenCalls() {
			time.Sleep(100 * time.Microsecond) // the call may have timed out before its delivery; wait until it has ended
		}
		waitUntilUnlocked(&(*p.caller.calls.Get(request)).extras.mu) // the answer is sent while this lock is held
		sent := p.caller.conn.Sent()
		for i, m := range sent {
			final := m.Type == wamp.Error || wamptest.Details(m)["progress"] != true
			if final != (i == len(sent)-1) {
				t.Fatalf("call %d: message %d of %d is %v %v, want the final answer last, and only there", request, i+1, len(sent), m.Type, wamptest.Details(m))
			}
		}
	}
}

// waitUntilUnlocked blocks until l is free.
func waitUntilUnlocked(l sync.Locker) {
	l.Lock()
	defer l.Unlock()
}

// Pieces that a caller sends after canceling with kill are dropped without blocking the caller, also on the callee's replica.
func TestPiecesAfterKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, nil)
		began := time.Now()
		p.call(1, map[string]any{"progress": true})
		p.cancel(1, "kill")
		c := *p.caller.calls.Get(1)
		piece := &calls.Call{Caller: c, Flags: calls.Progress}
		if waiter := c.forward(piece); waiter != nil {
			t.Error("a piece waits for the callee of a killed call")
		}
		p.caller.continueCall(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri})
		if took := time.Since(began); took != 0 {
			t.Errorf("the caller was blocked for %v, want 0", took)
		}
		p.expect(t, "", "INVOCATION INTERRUPT")
	})
}

// A piece that cannot be converted to the callee's serialization ends its call, also while the call is queued.
func TestUnsayablePieceOfAWaitingCall(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	p.call(1, nil)
	var waits answers
	first := delivery(&waits)
	first.Flags = calls.Progress | calls.Queue
	if err := p.callee.Deliver(first); err != nil {
		t.Fatal(err)
	}
	broken := wamp.Payload{Format: wamp.JSON, Args: []byte(`[1`)}
	if err := p.callee.Continue(&calls.Delivery{Caller: &waits, Payload: broken}); err != nil {
		t.Fatal(err)
	}
	if _, open := p.callee.OpenCalls(); open != 1 || len(waits.got) != 1 {
		t.Errorf("%d invocations are open or wait, want only the first call's", open)
	}
}

// A call that ends because a later piece cannot be converted appears in its callee's statistics, like any interrupted call.
func TestCallWithAnUnsayablePieceIsInTheFiguresOfItsCallee(t *testing.T) {
	p := newPair(t, nil)
	p.callee.dealer.SetDeclared([]Declared{{Match: wamp.Exact, URI: uri}})
	p.callee.ApplyDeclared()
	var caller answers
	first := delivery(&caller)
	first.Flags = calls.Progress
	if err := p.callee.Deliver(first); err != nil {
		t.Fatal(err)
	}
	broken := wamp.Payload{Format: wamp.JSON, Args: []byte(`[1`)}
	if err := p.callee.Continue(&calls.Delivery{Caller: &caller, Payload: broken}); err != nil {
		t.Fatal(err)
	}
	p.expect(t, "", "INVOCATION INTERRUPT")
	var served calllog.Durations
	p.callee.Served(id).Times.AddTo(&served)
	if served.Count != 1 || len(caller.got) != 1 {
		t.Errorf("the callee's figures have %d calls and the caller has %d answers, want one of each", served.Count, len(caller.got))
	}
}
