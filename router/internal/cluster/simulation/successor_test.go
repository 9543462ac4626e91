package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The oldest of equal standbys succeeds an active instance that has a procedure which they lack. That instance crashes at about the
// time at which the routers compare the procedures of their instances again. So only one router may have noticed that no instance has
// more procedures than its standby.
func TestOldestStandbyTakesOverWhenAnInstanceWithMoreProceduresCrashes(t *testing.T) {
	t.Parallel()
	for delay := 90 * time.Millisecond; delay < 160*time.Millisecond; delay += 10 * time.Millisecond {
		w := newSimFailover(1, simLeaseDuration)
		s := w.net
		s.quorum = 0
		s.tickEvery = 50 * time.Millisecond
		near, far := w.start(), w.start()
		s.run(s.now.Add(2 * control.LeaseExpiry))
		join := func(n *simNode, session wamp.ID, then time.Duration, uris ...string) *simService {
			callee := &simService{node: n, session: session}
			for _, uri := range uris {
				n.step(func(m *control.Machine) {
					m.Register(registry.RecordKey{Realm: "realm1", URI: uri, Session: session}, registry.First, 0, callee, func(wamp.ID, error) {})
				})
			}
			s.run(s.now.Add(then))
			return callee
		}
		active := join(near, 1, time.Second, "billing.a", "billing.b")
		oldest := join(far, 2, time.Second, "billing.a")
		join(near, 3, time.Second, "billing.a")
		join(near, 4, delay, "billing.a") // a registration makes the routers compare again

		active.closed = true
		active.stepUntilDone((*control.Machine).CloseSession)
		s.run(s.now.Add(time.Second))
		got := w.activeCallees("billing.a")
		if len(got) != 1 || got[0].Callee != oldest {
			t.Errorf("after a crash %v after the last registration, the active instances are %v, want the oldest standby, %v", delay, got, oldest)
		}
	}
}
