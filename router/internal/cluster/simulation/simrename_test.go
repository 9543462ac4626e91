package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// withRenamedService returns declarations in which a service has another name.
func withRenamedService(before map[registry.ProcedureKey]registry.Declaration, from, to string) map[registry.ProcedureKey]registry.Declaration {
	declared := map[registry.ProcedureKey]registry.Declaration{}
	for key, d := range before {
		if d.Service == from {
			d.Service = to
			if key.IsService() {
				key = registry.ServiceKey(key.Realm, to)
			} else {
				d.Covers = new(*d.Covers)
				d.Covers.Service = to
			}
		}
		declared[key] = d
	}
	return declared
}

// A service has one active instance even if its instances register different procedures, at routers that know the service under
// different names.
func TestServiceHasOneActiveInstanceWhileRoutersKnowItUnderTwoNames(t *testing.T) {
	t.Parallel()
	w := newSimFailover(1, simLeaseDuration)
	s := w.net
	s.quorum = 3
	late := w.start()
	s.declare = withRenamedService(s.declare, "billing", "invoices")
	early := w.start()
	w.start()
	s.run(s.now.Add(2 * control.LeaseExpiry))
	register := func(n *simNode, session wamp.ID, uri string) {
		callee := &simService{node: n, session: session}
		n.step(func(m *control.Machine) {
			m.Register(registry.RecordKey{Realm: "realm1", URI: uri, Session: session}, registry.First, 0, callee, func(wamp.ID, error) {})
		})
	}
	expectOneActive := func(when string) {
		s.run(s.now.Add(recoveryTime))
		active := append(w.activeCallees("billing.a"), w.activeCallees("billing.b")...)
		if len(active) != 1 {
			t.Errorf("%s: the active instances are %v, want exactly one", when, active)
		}
	}
	register(early, 1, "billing.a")
	expectOneActive("with one instance")
	register(late, 2, "billing.b")
	expectOneActive("under two names")
	late.step(func(m *control.Machine) { m.SetDeclared(s.declare) })
	expectOneActive("under one name")
}

// A former holder does not regain a renamed service. It returns from a split while the router of its successor is too busy to vote or
// to send its list.
func TestReplacedInstanceStaysAStandbyAfterASplitEvenIfItsServiceWasRenamed(t *testing.T) {
	t.Parallel()
	w := newSimFailover(1, simLeaseDuration)
	s := w.net
	s.quorum = 3
	former, successor, voter := w.start(), w.start(), w.start()
	s.run(s.now.Add(2 * control.LeaseExpiry))
	for i, n := range []*simNode{former, successor} {
		session := wamp.ID(i + 1)
		callee := &simService{node: n, session: session}
		n.step(func(m *control.Machine) {
			m.Register(registry.RecordKey{Realm: "realm1", URI: "billing.a", Session: session}, registry.First, 0, callee, func(wamp.ID, error) {})
		})
		s.run(s.now.Add(time.Second))
	}
	cutOff := func(causes int) {
		for _, n := range []*simNode{successor, voter} {
			s.addPacketDrops(former, n, causes)
			s.addPacketDrops(n, former, causes)
		}
		s.updateLinks()
		s.declareUnreachableDead()
	}
	cutOff(1)
	s.run(s.now.Add(recoveryTime))
	s.declare = withRenamedService(s.declare, "billing", "invoices")
	for _, n := range []*simNode{successor, voter} {
		n.step(func(m *control.Machine) { m.SetDeclared(s.declare) })
	}
	s.run(s.now.Add(time.Second))

	successor.keepBusy(3*time.Second, busyWithHeartbeats)
	cutOff(-1)
	s.rejoin(0, 50*time.Millisecond)
	for end := s.now.Add(recoveryTime); s.now.Before(end); s.run(s.now.Add(5 * time.Millisecond)) {
		active := w.activeCallees("billing.a")
		if len(active) > 1 {
			t.Fatalf("the active instances are %v, want at most one", active)
		}
	}
	former.step(func(m *control.Machine) { m.SetDeclared(s.declare) })
	s.run(s.now.Add(recoveryTime))
	active := w.activeCallees("billing.a")
	if len(active) != 1 {
		t.Errorf("under one name the active instances are %v, want exactly one", active)
	}
}
