package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// orphanedSlotScanInterval is the time between two searches for hash slots of procedures whose owning router is gone. The search is a
// fallback: normally a lost owner is replaced much sooner.
const orphanedSlotScanInterval = time.Second

// orphanedSlots tracks the hash slots of procedures whose owning router, in this router's view, is gone.
//
// Normally another router acquires such a slot. It does not if it still considers itself the owner, because it never learned
// that the lost router had replaced it. This router then sends that outdated owner nothing and refuses the calls that it
// routes. So the outdated owner must be made to acquire the slot again.
type orphanedSlots struct {
	// slots holds the hash slots whose owning router was gone at the last search.
	slots      registry.SlotSet
	nextSearch time.Time
}

// reportOrphanedSlots informs all routers of the hash slots of procedures whose owning router was gone in two consecutive
// searches. An earlier owner that never learned that it had been replaced then acquires the slots again.
func (m *Machine) reportOrphanedSlots() {
	if m.Now.Before(m.orphanedSlots.nextSearch) {
		return
	}
	previous := m.orphanedSlots.slots
	m.orphanedSlots = orphanedSlots{nextSearch: m.Now.Add(orphanedSlotScanInterval)}
	var report []ownership
	for id := range registry.SlotID(registry.SlotCount) {
		slot := &m.Table.Slots[id]
		if !m.isOrphanedSlot(slot) {
			continue
		}
		m.orphanedSlots.slots.Add(id)
		if previous.Has(id) {
			report = append(report, ownership{Slot: id, Epoch: slot.Promised.Load()})
		}
	}
	if len(report) > 0 {
		m.Broadcast(&ownerReplaced{Slots: report})
	}
}

// isOrphanedSlot reports whether the router that is recorded here as the owner of a hash slot is gone.
func (m *Machine) isOrphanedSlot(slot *registry.Slot) bool {
	owner := slot.Owner.Load()
	if owner == nil || owner == m.Self {
		return false
	}
	p := m.Peer(owner.ID)
	return p == nil || !p.Live()
}
