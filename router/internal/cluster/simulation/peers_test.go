package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A member that gossip declared dead, and that returns under the same name, is still the owner of its slots.
func TestRouterWronglyDeclaredDeadKeepsChoosingTheCalleesOfItsProceduresWhenItReturns(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	a, b := s.start("a"), s.start("b")
	c := s.start("c") // every claim needs the promise of c
	s.run(s.now.Add(2 * time.Second))
	slot := -1
	for i := range b.m.Table.Slots {
		next := registry.Score(registry.HashOf(c.id), registry.SlotID(i)) > registry.Score(registry.HashOf(a.id), registry.SlotID(i)) // c ranks above a, so a will not claim the slot
		if b.m.Table.Slots[i].Active.Load() != 0 && next {
			slot = i
		}
	}
	if slot < 0 {
		t.Fatal("b owns no slot for which c ranks above a; the test needs one")
	}
	a.step(func(m *control.Machine) {
		delete(m.Peer(c.id).Reaches, b.id)
		m.LinkDown(b.id)
	})
	a.step(func(m *control.Machine) {
		m.Peer(b.id).DownSince = m.Now.Add(-control.GoneAfter)
		m.MemberLeft(b.id)
	})
	if a.m.Peer(b.id) != nil {
		t.Fatal("a did not forget b")
	}
	a.step(func(m *control.Machine) { m.AddPeer(b.id, "b") })
	if owner := a.m.Table.Slots[slot].Owner.Load(); owner != a.m.Peer(b.id).Member {
		t.Errorf("the owner of b's slot at a is not the member that came back: %s", owner.ID)
	}
}

// Gossip may declare a member dead although its links are back after a split. If the links then break again, that stale report must
// not remove the member at once: it may be alive and act as an owner, and claims would not ask it.
func TestRouterIsNotRemovedAtOnceBecauseOfAnOutdatedReportOfItsDeath(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	a, b := s.start("a"), s.start("b")
	c := s.start("c")
	s.run(s.now.Add(2 * time.Second))
	a.step(func(m *control.Machine) {
		m.MemberLeft(b.id)
		delete(m.Peer(c.id).Reaches, b.id)
		m.LinkDown(b.id)
	})
	if p := a.m.Peer(b.id); p == nil || !p.Live() {
		t.Fatal("a forgot b, to which it had links a moment before")
	}
	a.step(func(m *control.Machine) {
		m.Peer(b.id).DownSince = m.Now.Add(-control.GoneAfter)
		m.EndStep()
	})
	if a.m.Peer(b.id) != nil {
		t.Fatal("a still has the peer b after GoneAfter, want it removed")
	}
}
