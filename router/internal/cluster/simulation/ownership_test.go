package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A busy replica keeps its slots as long as it sends heartbeats, even beyond the timeout for a silent owner. A replica that sends
// none, or is paused, is replaced. Two replicas never act as the owner at once.
func TestRouterStopsAssigningCallsToCalleesWhenItsHeartbeatsFail(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		keep           func(*simNode)
		acts, replaced bool // whether the replica acts as the owner while it is busy, and whether another owner replaces it
	}{
		{
			"an overloaded router whose heartbeats are confirmed keeps choosing the callees",
			func(n *simNode) { n.keepBusy(3*time.Second, busyWithHeartbeats) }, true, false,
		},
		{
			"a router that reads no heartbeat replies stops choosing callees but is not replaced",
			func(n *simNode) { n.keepBusy(3*time.Second, busyWithoutReading) }, false, false,
		},
		{
			"another router takes over from one that sends no heartbeats",
			func(n *simNode) { n.keepBusy(3*time.Second, busyWithoutHeartbeats) }, false, true,
		},
		{"another router takes over from a frozen one", pauseForThreeSeconds, false, true},
	} {
		for _, quorum := range []int{0, 3} {
			w := watchSlot(quorum)
			if !w.n.m.Settled() {
				t.Fatalf("%s, quorum %d: Settled = false before the fault, want true", c.name, quorum)
			}
			before := w.net.ownership
			c.keep(w.n)
			w.run(2 * time.Second)
			if acts := w.actsAsOwner(w.n); acts != c.acts {
				t.Errorf("%s, quorum %d: the replica acts as the owner during the fault: %v, want %v", c.name, quorum, acts, c.acts)
			}
			w.run(5 * time.Second)
			if !w.actsAsOwner(w.n) {
				t.Errorf("%s, quorum %d: the replica does not act as the owner after the fault, want it to", c.name, quorum)
			}
			if replaced := w.net.ownership > before; replaced != c.replaced {
				t.Errorf("%s, quorum %d: %d slots changed their owner; want a change: %t", c.name, quorum, w.net.ownership-before, c.replaced)
			}
			if w.both > 0 {
				t.Errorf("%s, quorum %d: %d samples show two acting owners, want 0", c.name, quorum, w.both)
			}
			if w.net.failed != nil {
				t.Error(w.net.failed)
			}
		}
	}
}

func pauseForThreeSeconds(n *simNode) {
	n.pause()
	n.net.after(3*time.Second, n.wake)
}

// slotWatch tracks which of three members act as the owner of one slot of the first member.
type slotWatch struct {
	net  *simNet
	n    *simNode
	slot registry.SlotID
	both int // number of samples with two acting owners
}

func watchSlot(quorum int) *slotWatch {
	s := newSimNet(1)
	s.quorum = quorum
	for _, replica := range []string{"a", "b", "c"} {
		s.start(replica)
	}
	s.run(s.now.Add(4 * time.Second))
	w := &slotWatch{net: s, n: s.nodes[0]}
	w.n.m.CandidateSlots.Each(func(slot registry.SlotID) { w.slot = slot })
	return w
}

func (w *slotWatch) actsAsOwner(n *simNode) bool {
	return !n.paused && n.m.Table.DealingEpoch(&n.m.Table.Slots[w.slot], n.Now()) != 0
}

// run advances the simulation by d, and samples the owners every millisecond.
func (w *slotWatch) run(d time.Duration) {
	for end := w.net.now.Add(d); w.net.now.Before(end); w.net.run(w.net.now.Add(time.Millisecond)) {
		w.sample()
	}
}

func (w *slotWatch) sample() {
	acting := 0
	for _, n := range w.net.nodes {
		if w.actsAsOwner(n) {
			acting++
		}
	}
	if acting > 1 {
		w.both++
	}
}

// The owner reclaims its slot if a claimant is lost after one member has promised it the slot, and before the owner has heard of the
// claim.
func TestRouterKeepsChoosingAProceduresCalleesIfTheRouterAboutToReplaceItCrashes(t *testing.T) {
	t.Parallel()
	w := watchSlot(0)
	promiser := w.net.nodes[1]
	claimant := w.net.nodes[2]
	promise := &promiser.m.Table.Slots[w.slot]
	promise.Promised.Add(1)
	promise.Owner.Store(promiser.m.Peer(claimant.id).Member)
	w.net.crash(claimant, false)
	w.run(4 * time.Second)
	epoch := w.n.calls.OwnedEpoch(&w.n.m.Table.Slots[w.slot])
	if promise.Owner.Load().ID != w.n.id || promise.Promised.Load() != epoch {
		t.Errorf("the slot is promised to %s in epoch %d, want %s in epoch %d", promise.Owner.Load().ID, promise.Promised.Load(), w.n.id, epoch)
	}
}

// A router that was cut off has counted all others as gone, so its claims wait for none of them. When it returns, an owner that it
// does not reach may just have lost its last link without noticing, and still deals.
func TestReturningRouterAwaitsTheLeaseOfAnOwnerThatItDoesNotReach(t *testing.T) {
	t.Parallel()
	for name, returnsFirst := range map[string]bool{"the owner is lost after the return": true, "the owner is lost before the return": false} {
		t.Run(name, func(t *testing.T) {
			w := watchSlot(3)
			s := w.net
			owner, witness, returning := s.nodes[0], s.nodes[1], s.nodes[2]
			dropPackets := func(a, b *simNode, causes int) {
				s.addPacketDrops(a, b, causes)
				s.addPacketDrops(b, a, causes)
				s.updateLinks()
			}
			reconnect := func() {
				dropPackets(returning, witness, -1)
				s.connect(returning, witness, nil)
				w.run(10 * time.Millisecond)
			}
			dropPackets(returning, owner, 1)
			dropPackets(returning, witness, 1)
			w.run(5 * time.Second)
			if returnsFirst {
				reconnect()
			}
			owner.keepBusy(500*time.Millisecond, busyWithHeartbeats)
			s.sever(owner, witness)
			dropPackets(owner, witness, 1)
			w.run(10 * time.Millisecond)
			if !returnsFirst {
				reconnect()
			}
			// The watched slot must be one that the returning router takes over.
			returning.m.CandidateSlots.Each(func(slot registry.SlotID) {
				if owner.m.CandidateSlots.Has(slot) {
					w.slot = slot
				}
			})
			if !w.actsAsOwner(owner) {
				t.Fatal("the owner has stopped dealing, want it to rely on its lease")
			}
			w.run(3 * time.Second)
			if w.both > 0 {
				t.Errorf("%d samples show two acting owners, want 0", w.both)
			}
			if !w.actsAsOwner(returning) {
				t.Error("the returning router has not taken over")
			}
		})
	}
}
