package dealer

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// GiveUpCalls fails each open invocation exactly once. This includes long invocations, which newer ones displace from their slots in
// the ring, and which move back when they are accessed.
func TestGiveUpCallsFindsEachLongInvocationOnce(t *testing.T) {
	const invocations, longEvery = 4096, 64
	callee := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { f(id, nil) }})
	callee.Register(registerMessage)
	var long []*answers
	for request := wamp.ID(1); request <= invocations; request++ {
		caller := &answers{}
		if err := callee.Deliver(delivery(caller)); err != nil {
			t.Fatal(err)
		}
		callee.conn.Sent()
		if request%longEvery == 0 {
			long = append(long, caller)
			continue
		}
		callee.Yield(&wamp.Message{Type: wamp.Yield, Request: request})
	}

	all := func(wamp.ID) bool { return true }
	callee.GiveUpCalls(all)
	if callee.CanGiveUpCalls(all) {
		t.Error("CanGiveUpCalls() = true after GiveUpCalls, want false")
	}
	for i, caller := range long {
		callee.Yield(&wamp.Message{Type: wamp.Yield, Request: wamp.ID(i+1) * longEvery})
		if got := caller.got; len(got) != 1 || !got[0].Lost {
			t.Errorf("long call %d got %+v, want one answer that reports it as lost", i, got)
		}
	}
	if _, open := callee.OpenCalls(); open != 0 {
		t.Errorf("%d invocations are open after the late answers, want 0", open)
	}
}
