package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// An incumbent is a callee that was already serving when failover was declared for its procedure. It stays the holder, without a term,
// until its open calls end.

// newIncumbentFixture returns a cluster with two instances and no declarations. The first instance has calls that do not end.
func newIncumbentFixture() *leaseFixture {
	s := newLeaseFixtureOf(3)
	s.net.declare[registry.ServiceKey("realm1", "billing")].Failover.FinishWithin = time.Hour
	s.advance(2 * control.LeaseExpiry)
	for _, n := range s.net.nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(nil) })
	}
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}
	s.services[0].busyUntil = s.net.now.Add(time.Hour)
	return s
}

// declareAt applies the cluster's declarations at the given routers.
func (s *leaseFixture) declareAt(nodes ...*simNode) {
	for _, n := range nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(s.net.declare) })
	}
}

// reconnect restores the network between two routers. Gossip introduces the two to each other, but to no third router.
func (s *leaseFixture) reconnect(a, b *simNode) {
	s.net.addPacketDrops(a, b, -1)
	s.net.addPacketDrops(b, a, -1)
	s.net.updateLinks()
	s.net.introduce(a, b, 0, time.Millisecond)
}

// termOf returns the term of an instance, and reports whether its router would deliver a call that the instance's open calls depend
// on.
func termOf(callee *simService) (term uint64, ok bool) {
	n := callee.node
	list := n.calleeList(simLeaseURI)
	return n.m.Table.TermOf(list, list.FindSession(n.m.Self, callee.session), n.Now)
}

// watchIncumbent waits for the standby to get a term. It fails the test if the incumbent can still get calls without a term after
// that.
func (s *leaseFixture) watchIncumbent(t *testing.T) {
	t.Helper()
	elected := false
	for end := s.net.now.Add(2 * recoveryTime); s.net.now.Before(end); s.advance(5 * time.Millisecond) {
		term, active := termOf(s.services[1])
		elected = elected || (active && term != 0)
		own, serves := termOf(s.services[0])
		if elected && serves && own == 0 {
			t.Fatal("the incumbent gets calls without a term after the standby has got one")
		}
	}
	if !elected {
		t.Fatal("the standby got no term")
	}
}

func TestUnelectedActiveCalleeGetsNoCallsOnceItsRouterLosesContactWithTheMajority(t *testing.T) {
	t.Parallel()
	faults := map[string]func(*leaseFixture){
		"the callee's router is cut off": func(s *leaseFixture) {
			s.cut(s.holder, s.voter)
			s.cut(s.holder, s.standby)
		},
		"the callee's router is frozen": func(s *leaseFixture) { // a resumed router may read a call before its next step
			s.holder.pause()
		},
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			s := newIncumbentFixture()
			s.declareAt(s.holder, s.voter, s.standby)
			s.advance(3 * time.Second)
			if term, ok := termOf(s.services[0]); !ok || term != 0 {
				t.Fatalf("with a majority, the incumbent has term %d and gets calls: %t, want term 0 and true", term, ok)
			}
			fault(s)
			s.watchIncumbent(t)
		})
	}
}

// An incumbent gets no calls once the majority has elected the standby. The incumbent's router gets the declaration when it reaches
// the voter again, but still cannot reach the standby's router.
func TestFormerCalleeGetsNoCallsOnceTheMajorityHasElectedTheStandby(t *testing.T) {
	t.Parallel()
	s := newIncumbentFixture()
	s.cut(s.holder, s.voter)
	s.cut(s.holder, s.standby)
	s.declareAt(s.voter, s.standby)
	s.advance(recoveryTime)

	s.reconnect(s.holder, s.voter)
	s.advance(time.Second)
	s.declareAt(s.holder)
	s.watchIncumbent(t)
}

// No term begins while the incumbent has open calls, even if another router starts the election. Here the standby's router returns
// from a split with a declaration that the others have deleted, so its record restarts the election.
func TestStandbyIsNotElectedWhileTheActiveCalleeAtAnotherRouterHasOpenCalls(t *testing.T) {
	t.Parallel()
	s := newIncumbentFixture()
	incumbent := s.services[0]
	incumbent.busyUntil = s.net.now
	s.declareAt(s.holder, s.voter, s.standby)
	s.advance(time.Second)
	s.cut(s.standby, s.holder)
	s.cut(s.standby, s.voter)
	s.advance(recoveryTime)
	for _, n := range []*simNode{s.holder, s.voter} {
		n.step(func(m *control.Machine) { m.SetDeclared(nil) })
	}
	s.advance(recoveryTime)
	if term, ok := termOf(incumbent); !ok || term != 0 {
		t.Fatalf("without the declaration, the incumbent has term %d and gets calls: %t, want term 0 and true", term, ok)
	}

	incumbent.busyUntil = s.net.now.Add(time.Hour)
	s.reconnect(s.standby, s.holder)
	s.reconnect(s.standby, s.voter)
	for end := s.net.now.Add(recoveryTime); s.net.now.Before(end); s.advance(5 * time.Millisecond) {
		for _, active := range s.activeCallees(simLeaseURI) {
			if active.Term != 0 {
				t.Fatalf("%v gets calls in a term beside the open calls of the incumbent", active.Callee)
			}
		}
	}
}
