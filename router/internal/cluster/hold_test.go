package cluster

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// startWithDeclarations returns a standalone node with the given declarations, and its realm.
func startWithDeclarations(t *testing.T, declared map[registry.ProcedureKey]registry.Declaration) (*Node, *Realm) {
	n := startStandalone(t)
	n.SetDeclared(declared)
	return n, n.Realm("realm1")
}

func held5s(match wamp.Match, uri string) map[registry.ProcedureKey]registry.Declaration {
	return map[registry.ProcedureKey]registry.Declaration{{Realm: "realm1", Match: match, URI: uri}: {Invoke: registry.Single, Override: true, Hold: 5 * time.Second}}
}

// holdCaller is a caller that can stop waiting. It records the number that the node assigns to its call.
type holdCaller struct {
	answerChan
	number uint64
	closed bool
}

func (c *holdCaller) Open() bool { return !c.closed }

func (c *holdCaller) Sent(n uint64) { c.number = n }

func (n *Node) waitingCalls() (calls, queues int) {
	n.calls.EachQueue(func(q *waiting.Queue) {
		calls += q.Len(waiting.ForCallee) + q.Len(waiting.ForCapacity) + q.Len(waiting.ForEarlierCall)
		queues++
	})
	return calls, queues
}

// recordingCallee is a callee that records the first argument of each call, and echoes the payload.
type recordingCallee struct {
	echo
	got []string
}

func (l *recordingCallee) Deliver(d *calls.Delivery) error {
	args, _, _ := d.Payload.Decode()
	l.got = append(l.got, fmt.Sprint(args[0]))
	d.Caller.Answer(&calls.Answer{Payload: d.Payload})
	return nil
}

// Calls of a procedure with a hold wait without blocking the calling goroutine. They are delivered in order as soon as a callee
// registers.
func TestHeldCallsGoOnInOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n, realm := startWithDeclarations(t, held5s(wamp.Exact, "x.held"))
		var callers []*holdCaller
		began := time.Now()
		for i := range 100 {
			c := &holdCaller{answerChan: newAnswerChan(2)}
			callers = append(callers, c)
			payload := wamp.MustPayload(wamp.MessagePack, []any{fmt.Sprint(i)}, nil)
			if w := realm.Call(&calls.Call{URI: "x.held", Caller: c, Payload: payload}); w != nil {
				t.Fatal("Call returned a Waiter, want a held call not to block its caller")
			}
			clear(payload.Args) // Overwrite the payload, as a session does when it reuses its read buffer.
			time.Sleep(10 * time.Millisecond)
		}
		if calls, queues := n.waitingCalls(); calls != 100 || queues != 1 {
			t.Errorf("%d calls wait in %d queues, want 100 in 1", calls, queues)
		}
		callee := &recordingCallee{}
		if err := register(t, realm, "x.held", registry.Single, 1, callee); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if took := time.Since(began); took > 1100*time.Millisecond {
			t.Errorf("making and delivering the calls took %v, want at most 1.1s", took)
		}
		for i, c := range callers {
			if got := c.wait(t); got != fmt.Sprint(i) || callee.got[i] != got {
				t.Fatalf("call %d got the answer %q, the callee got %v; want the call numbers in order", i, got, callee.got)
			}
		}
		if calls, queues := n.waitingCalls(); calls+queues != 0 || n.calls.QueueCount() != 0 {
			t.Errorf("%d calls are left in %d queues, want none", calls, queues)
		}
	})
}

// Each held call fails exactly when its own hold expires, and the error states the duration of the hold.
func TestHoldRunsOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n, realm := startWithDeclarations(t, held5s(wamp.Exact, "x.held"))
		for range 3 {
			a, began := newAnswerChan(1), time.Now()
			realm.Call(&calls.Call{URI: "x.held", Caller: a})
			got := <-a.got
			args, _, _ := got.Payload.Decode()
			if said := args[0].(string); got.Error != wamp.ErrNoSuchProcedure || !strings.Contains(said, "within 5s, the hold") {
				t.Errorf("error = %s %q, want no_such_procedure with a text that names the hold of 5s", got.Error, said)
			}
			if took := time.Since(began); took != 5*time.Second {
				t.Errorf("the call failed after %v, want 5s", took)
			}
		}
		other := newAnswerChan(1)
		realm.Call(&calls.Call{URI: "x.other", Caller: other})
		if got := other.wait(t); got != wamp.ErrNoSuchProcedure {
			t.Errorf("a call of a procedure without a hold got %s, want no_such_procedure", got)
		}
		if calls, queues := n.waitingCalls(); calls+queues != 0 {
			t.Errorf("%d calls are left in %d queues, want none", calls, queues)
		}
	})
}

// Canceling a held call removes it from the queue. With mode Kill, the caller also gets a final error.
func TestHeldCallIsTakenBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n, realm := startWithDeclarations(t, held5s(wamp.Exact, "x.held"))
		var callers []*holdCaller
		for range 1000 {
			c := &holdCaller{answerChan: newAnswerChan(2)}
			callers = append(callers, c)
			realm.Call(&calls.Call{URI: "x.held", Caller: c})
		}
		for i, c := range callers[:999] {
			i := &calls.Interruption{Caller: c, Mode: []calls.CancelMode{calls.KillNoWait, calls.Kill, calls.Skip}[i%3], Reason: wamp.ErrCanceled}
			c.closed = i.Mode != calls.Kill
			realm.Cancel(c.number, i)
			if i.Mode == calls.Kill {
				if got := c.wait(t); got != wamp.ErrCanceled {
					t.Fatalf("a call canceled with mode Kill got %s, want %s", got, wamp.ErrCanceled)
				}
			}
		}
		if calls, _ := n.waitingCalls(); calls != 1 {
			t.Errorf("%d calls are left, want 1", calls)
		}
		realm.Cancel(callers[999].number, &calls.Interruption{Caller: callers[999]})
		if calls, queues := n.waitingCalls(); calls+queues != 0 || n.calls.QueueCount() != 0 {
			t.Errorf("%d calls are left in %d queues, want none", calls, queues)
		}
	})
}

// A declared pattern holds the calls of all URIs that it matches. Any matching registration, exact or pattern, then serves them.
func TestPatternsHoldWhatTheyMatch(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		declared wamp.Match
		pattern  string
		comes    wamp.Match
		by       string
		want     string
	}{
		{wamp.Prefix, "x.held", wamp.Exact, "x.held.a", "callee"},
		{wamp.Prefix, "x.held", wamp.Prefix, "x.", "callee"},
		{wamp.Wildcard, "x..a", wamp.Wildcard, ".held.a", "callee"},
		{wamp.Wildcard, "x..a", wamp.Exact, "x.held.b", wamp.ErrNoSuchProcedure},
		{wamp.Prefix, "x.held.b", wamp.Exact, "x.held.a", wamp.ErrNoSuchProcedure},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, realm := startWithDeclarations(t, held5s(test.declared, test.pattern))
			a := newAnswerChan(1)
			realm.Call(&calls.Call{URI: "x.held.a", Caller: a})
			time.Sleep(time.Second)
			done := make(chan error, 1)
			realm.Register(Registration{URI: test.by, Match: test.comes, Session: 1, Callee: &echo{name: "callee"}},
				func(_ wamp.ID, err error) { done <- err })
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			if got := a.wait(t); got != test.want {
				t.Errorf("declared %v %s, registered %v %s: the call got %s, want %s", test.declared, test.pattern, test.comes, test.by, got, test.want)
			}
		})
	}
}

// Held calls keep waiting while the callee has no room, and later calls do not overtake them.
func TestHeldCallsAreNotOvertaken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, realm := startWithDeclarations(t, held5s(wamp.Exact, "x.held"))
		first, second := newAnswerChan(1), newAnswerChan(1)
		realm.Call(&calls.Call{URI: "x.held", Caller: first})
		callee := &echo{name: "callee", fail: calls.ErrBusy}
		if err := register(t, realm, "x.held", registry.Single, 1, callee); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		realm.Call(&calls.Call{URI: "x.held", Caller: second})
		time.Sleep(100 * time.Millisecond)
		if len(first.got)+len(second.got) != 0 {
			t.Fatal("a call was answered while the callee was busy, want it to wait")
		}
		callee.mu.Lock()
		callee.fail = nil
		callee.mu.Unlock()
		for _, a := range []answerChan{first, second} {
			if got := a.wait(t); got != "callee" {
				t.Errorf("the call ended with %s, want the callee's result", got)
			}
		}
	})
}
