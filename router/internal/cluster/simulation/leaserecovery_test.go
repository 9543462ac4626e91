package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// fixtureLease is the leaseDuration of a leaseFixture. It is much longer than any other wait of a take-over.
const fixtureLease = 6 * time.Second

// leaseFixture is a cluster of three routers. The routers holder and standby each have an instance of the service billing, and the
// instance at holder has the lease.
type leaseFixture struct {
	*simFailover
	holder, voter, standby *simNode
}

// newLeaseFixtureOf starts three routers without callees. replicas is the cluster size for Majority mode, or 0 to turn that mode off.
func newLeaseFixtureOf(replicas int) *leaseFixture {
	w := newSimFailover(1, fixtureLease)
	w.net.quorum = replicas
	return &leaseFixture{simFailover: w, holder: w.start(), voter: w.start(), standby: w.start()}
}

func newLeaseFixture() *leaseFixture {
	s := newLeaseFixtureOf(3)
	s.advance(2 * control.LeaseExpiry)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}
	s.keepLease(s.services[0])
	return s
}

// register adds an instance at a router.
func (s *leaseFixture) register(n *simNode) {
	callee := &simService{node: n, session: wamp.ID(len(s.services) + 1)}
	s.services = append(s.services, callee)
	key := registry.RecordKey{Realm: "realm1", URI: simLeaseURI, Session: callee.session}
	n.step(func(m *control.Machine) { m.Register(key, registry.First, 0, callee, func(wamp.ID, error) {}) })
}

// cut makes all packets between two routers vanish.
func (s *leaseFixture) cut(a, b *simNode) {
	s.net.addPacketDrops(a, b, 1)
	s.net.addPacketDrops(b, a, 1)
	s.net.updateLinks()
	s.net.declareUnreachableDead()
}

// awaitActiveStandby waits until the standby is the only active instance, and returns how long that took. It checks P8 meanwhile.
func (s *leaseFixture) awaitActiveStandby(t *testing.T) time.Duration {
	t.Helper()
	for began := s.net.now; s.net.now.Sub(began) < 2*recoveryTime; s.advance(5 * time.Millisecond) {
		s.judgeServices()
		if s.net.failed != nil {
			t.Fatal(s.net.failed)
		}
		active := s.activeCallees(simLeaseURI)
		if len(active) == 1 && active[0].Callee.node == s.standby {
			return s.net.now.Sub(began)
		}
	}
	t.Fatal("the standby did not become active")
	return 0
}

// The standby waits for the holder's lease to expire, even if the only other router that knew the lease restarts on the standby's side
// of a split.
func TestStandbyWaitsForALeaseThatARestartedRouterHasForgotten(t *testing.T) {
	t.Parallel()
	s := newLeaseFixture()
	s.cut(s.standby, s.holder)
	s.cut(s.standby, s.voter)
	s.advance(recoveryTime)
	if s.services[0].leasedUntil.Before(s.net.now) {
		t.Fatal("the holder has no lease")
	}

	s.services[0].closed = true // the instance gets no further answer, so its job runs until the lease ends
	s.net.crash(s.voter, false)
	s.net.starting = func(n *simNode) { s.cut(n, s.holder) }
	s.startAs(s.voter)
	if took := s.awaitActiveStandby(t); took > fixtureLease+time.Second {
		t.Errorf("the take-over took %v, want at most %v", took, fixtureLease+time.Second)
	}
}

// A restarted router that has synchronized with all peers knows their leases and votes at once, so a rolling restart delays no
// takeover.
func TestRestartedRouterVotesAtOnceAfterSyncingWithAllPeers(t *testing.T) {
	t.Parallel()
	s := newLeaseFixture()
	s.net.crash(s.voter, false)
	s.startAs(s.voter)
	s.advance(control.LeaseExpiry + 100*time.Millisecond)

	holder := s.services[0]
	holder.closed = true
	holder.leasedUntil = time.Time{}
	s.holder.step(func(m *control.Machine) {
		m.Failover.ReleaseLease(registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI}, holder.session)
	})
	s.advance(50 * time.Millisecond)
	s.net.crash(s.holder, false)
	if took := s.awaitActiveStandby(t); took > 2*control.LeaseExpiry {
		t.Errorf("the take-over took %v, want at most %v", took, 2*control.LeaseExpiry)
	}
}

// A restarted router also votes at once if it receives the lists of all others before it reads the cluster size from its documents.
func TestRestartedRouterVotesAtOnceEvenIfItLearnsTheClusterSizeLate(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(3)
	s.advance(2 * control.LeaseExpiry)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}
	s.net.crash(s.voter, false)
	s.net.quorum = 0
	restarted := s.startAs(s.voter)
	s.net.quorum = 3
	s.advance(control.LeaseExpiry / 2)
	restarted.core.SetQuorum(3)
	s.advance(control.LeaseExpiry)

	s.net.crash(s.holder, false)
	if took := s.awaitActiveStandby(t); took > 2*control.LeaseExpiry {
		t.Errorf("the take-over took %v, want at most %v", took, 2*control.LeaseExpiry)
	}
}

// Any three of five routers know every lease between them. So a callee at a restarted router becomes active without waiting for a lost
// router.
func TestCalleeAtARestartedRouterIsElectedPromptlyAlthoughOneOfFiveRoutersIsDown(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(5)
	restarted := s.start()
	lost := s.start()
	s.advance(recoveryTime)
	s.net.crash(lost, false)
	s.net.crash(restarted, false)
	s.standby = s.startAs(restarted)
	s.advance(control.LeaseExpiry)

	s.register(s.standby)
	if took := s.awaitActiveStandby(t); took > control.LeaseExpiry {
		t.Errorf("the activation took %v, want at most %v", took, control.LeaseExpiry)
	}
}

// A busy router refuses a lease request that has waited for more than half of leaseDuration, and grants the next request.
func TestBusyRouterRefusesALeaseRequestThatHasWaitedTooLong(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(3)
	s.advance(2 * control.LeaseExpiry)
	s.register(s.holder)
	s.advance(time.Second)
	var held []bool
	ask := func() {
		request := election.LeaseRequest{Procedure: registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI}, Session: s.services[0].session, Wait: true}
		s.holder.step(func(m *control.Machine) {
			m.Failover.Lease(request, func(answer election.LeaseResult) { held = append(held, answer.Held) })
		})
	}

	ask()
	s.holder.keepBusy(fixtureLease*3/4, busyWithHeartbeats)
	s.advance(fixtureLease*3/4 + time.Second)
	ask()
	s.advance(time.Second)
	if !slices.Equal(held, []bool{false, true}) {
		t.Errorf("the answers report the lease as held: %v; want only the second one to", held)
	}
}

// The time that a lease request has waited in its session, such as behind a REGISTER, counts against the lease. A late first request
// is refused, and a late renewal is answered without a further wait.
func TestTimeThatALeaseRequestWasQueuedCountsAgainstTheLease(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(3)
	s.advance(2 * control.LeaseExpiry)
	s.register(s.holder)
	s.advance(time.Second)
	var held []bool
	for _, age := range []time.Duration{fixtureLease * 3 / 4, 0, fixtureLease / 2} {
		request := election.LeaseRequest{Procedure: registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI}, Session: s.services[0].session, Wait: true}
		request.Age = age
		s.holder.step(func(m *control.Machine) {
			m.Failover.Lease(request, func(answer election.LeaseResult) { held = append(held, answer.Held) })
		})
		s.advance(100 * time.Millisecond)
	}
	if want := []bool{false, true, true}; !slices.Equal(held, want) {
		t.Errorf("the answers report the lease as held: %v, want %v", held, want)
	}
}

// A new declaration reaches a standby before the active callee. Calls may choose the standby at any moment, as soon as the
// router of the active callee falls silent, so the standby must refuse them until it has a term.
func TestStandbyOfANewlyDeclaredServiceGetsNoCallUntilItIsElected(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(3)
	declare := func(declared map[registry.ProcedureKey]registry.Declaration, nodes ...*simNode) {
		for _, n := range nodes {
			n.step(func(m *control.Machine) { m.SetDeclared(declared) })
		}
		s.advance(time.Second)
	}
	admits := func() (term uint64, ok bool) {
		table := s.standby.m.Table
		p, _ := table.Find(registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI})
		e := p.Callees().FindSession(s.standby.m.Self, s.services[1].session)
		return table.Admits(p, e.Stamp, func() time.Time { return s.standby.m.Now })
	}
	s.advance(2 * control.LeaseExpiry)
	declare(nil, s.holder, s.voter, s.standby)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}

	declare(s.net.declare, s.voter, s.standby)
	if term, ok := admits(); ok {
		t.Errorf("the standby would get a call in term %d, want no call", term)
	}
	s.net.crash(s.holder, false)
	s.advance(recoveryTime)
	if term, ok := admits(); !ok || term == 0 {
		t.Errorf("after the loss of the active callee, the standby has term %d and gets calls: %t, want a term and true", term, ok)
	}
}
