package simulation

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// fullCallee refuses calls with ErrBusy until open is set.
type fullCallee struct {
	plainCallee
	tries int
	open  bool
}

func (c *fullCallee) WaitRoom(context.Context) error { return nil }

func (c *fullCallee) Deliver(d *calls.Delivery) error {
	c.tries++
	if !c.open {
		return calls.ErrBusy
	}
	d.Caller.Answer(&calls.Answer{})
	return nil
}

type countedCaller struct {
	plainCaller
	answers, failures *int
}

func (c countedCaller) Answer(a *calls.Answer) {
	*c.answers++
	if a.Error != "" {
		*c.failures++
	}
}

// When a callee on another replica has no room, the waiting calls are not resent in a loop. One call at a time tests for room, and all
// calls are answered once there is room.
func TestCallsToABusyCalleeAtAnotherRouterWaitWithoutARetryLoop(t *testing.T) {
	t.Parallel()
	const count = 200
	s := newSimNet(1)
	a, b := s.start("a"), s.start("b")
	s.run(s.now.Add(2 * time.Second))
	callee := &fullCallee{}
	k := registry.RecordKey{Realm: "realm1", URI: "com.example.full", Session: 1}
	b.step(func(m *control.Machine) { registerCallee(m, k, registry.First, callee, func(wamp.ID, error) {}) })
	s.run(s.now.Add(time.Second))
	answers, failures := 0, 0
	for range count {
		if w := a.realm.Call(&calls.Call{URI: k.URI, Caller: countedCaller{answers: &answers, failures: &failures}}); w != nil {
			t.Fatal("Call blocks its caller before the callee has refused any call, want it to return at once")
		}
	}
	s.run(s.now.Add(2 * time.Second))
	if callee.tries == 0 || callee.tries > int(2*time.Second/waiting.PollInterval)+2 {
		t.Errorf("%d calls were tried %d times in two seconds, want about one attempt per poll interval", count, callee.tries)
	}
	sent := count
	for range 10 {
		if a.realm.Call(&calls.Call{URI: k.URI, Caller: countedCaller{answers: &answers, failures: &failures}}) == nil {
			sent++
		}
	}
	if sent != count+10 {
		t.Errorf("%d calls blocked their caller, want 0", count+10-sent)
	}
	callee.open = true
	s.run(s.now.Add(2 * time.Second))
	if answers != sent || failures != 0 {
		t.Errorf("%d of %d calls were answered, %d with an error, want all answered without an error", answers, sent, failures)
	}
}

// Calls that wait because all callees are full proceed at full speed once a callee on their own replica has room, whichever replica
// selects the callee.
func TestQueuedCallsProceedOnceALocalCalleeHasCapacity(t *testing.T) {
	t.Parallel()
	for _, invoke := range []registry.Policy{registry.RoundRobin, registry.Random, registry.First} {
		t.Run(invoke.String(), func(t *testing.T) {
			s := newSimNet(1)
			a, b := s.start("a"), s.start("b")
			s.run(s.now.Add(2 * time.Second))
			k := registry.RecordKey{Realm: "realm1"}
			for i := 0; k.URI == "" || b.calls.OwnedEpoch(&b.m.Table.Slots[registry.SlotOf(k.Registration())]) == 0; i++ {
				k.URI = fmt.Sprintf("com.example.full%d", i)
			}
			here, there := &fullCallee{}, &fullCallee{}
			for i, c := range []*fullCallee{there, here} {
				k.Session = wamp.ID(i + 1)
				[]*simNode{b, a}[i].step(func(m *control.Machine) { registerCallee(m, k, invoke, c, func(wamp.ID, error) {}) })
				s.run(s.now.Add(time.Second))
			}
			answers, failures := 0, 0
			caller := countedCaller{answers: &answers, failures: &failures}
			if w := a.realm.Call(&calls.Call{URI: k.URI, Caller: caller}); w != nil {
				t.Fatal("the first Call blocks its caller before any call was refused, want it to return at once")
			}
			s.run(s.now.Add(time.Second))
			if a.calls.QueueCount() == 0 {
				t.Fatal("QueueCount = 0 although no callee has room, want a queue with the call")
			}
			here.open = true
			b.step(func(m *control.Machine) { m.CloseSession(1) })
			s.run(s.now.Add(time.Second))
			for i := range 10 {
				if w := a.realm.Call(&calls.Call{URI: k.URI, Caller: caller}); w != nil {
					t.Fatalf("call %d waits although the callee has room", i+1)
				}
				s.run(s.now.Add(10 * time.Millisecond))
			}
			if answers != 11 || failures != 0 {
				t.Errorf("%d of 11 calls were answered, %d with an error, want all answered without an error", answers, failures)
			}
		})
	}
}
