package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The other side of a split has had a larger term, and its router is lost after it has reached only a third router.
func TestActiveCalleeLeavesATermThatOnlyAnotherRouterKnowsToBeSuperseded(t *testing.T) {
	t.Parallel()
	const uri = "com.example.one"
	w := newSimFailover(1, simLeaseDuration)
	s := w.net
	s.declare[registry.ProcedureKey{Realm: "realm1", URI: uri}] = registry.Declaration{Invoke: registry.First, Failover: &registry.Failover{}}
	active := s.start("active")
	witness := s.start("witness")
	lost := s.start("lost")
	w.advance(2 * time.Second)
	register := func(n *simNode, session wamp.ID) registry.RecordKey {
		key := registry.RecordKey{Realm: "realm1", URI: uri, Session: session}
		callee := &simService{node: n, session: session}
		n.step(func(m *control.Machine) { m.Register(key, registry.First, 0, callee, func(wamp.ID, error) {}) })
		w.advance(time.Second)
		return key
	}
	register(active, 1)
	standby := register(lost, 2)
	cutOff := func(from *simNode, causes int) {
		s.addPacketDrops(lost, from, causes)
		s.addPacketDrops(from, lost, causes)
		s.updateLinks()
	}
	cutOff(active, 1)
	cutOff(witness, 1)
	w.advance(10 * time.Second)
	both := w.activeCallees(uri)
	if len(both) != 2 {
		t.Fatalf("%d callees are active during the split, want 2", len(both))
	}
	largest := max(both[0].Term, both[1].Term)
	lost.step(func(m *control.Machine) { m.Unregister(standby, func() {}) })
	w.advance(time.Second)

	cutOff(witness, -1)
	for deadline := s.now.Add(time.Minute); witness.links[lost.id] == nil && s.now.Before(deadline); {
		w.advance(time.Millisecond)
	}
	w.advance(20 * time.Millisecond)
	if witness.links[lost.id] == nil || active.links[lost.id] != nil {
		t.Fatal("the cut-off router has not reached the witness alone")
	}
	s.crash(lost, false)
	w.advance(5 * time.Second)
	if got := w.activeCallees(uri); len(got) != 1 || got[0].Term <= largest {
		t.Errorf("the active callees are %v, want one with a term above %d", got, largest)
	}
}
