package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// orphanInterval is the time between two searches for slots whose owner is gone. A normal slot claim replaces a lost owner
// much sooner.
const orphanInterval = time.Second

// orphans tracks the slots whose owner, in this member's view, is gone.
//
// Normally another member claims such a slot. It does not if it still acts as the owner, because the lost member's claim
// never reached it. This member then sends that owner nothing and refuses the calls that it routes. So the owner must be
// made to claim the slots again, with a higher epoch.
type orphans struct {
	// slots holds the slots whose owner was gone at the last search.
	slots      registry.SlotSet
	nextSearch time.Time
}

// reportOrphans broadcasts a deposed message for the slots whose owner was gone in two consecutive searches, so that any
// earlier owner claims them again.
func (m *Machine) reportOrphans() {
	if m.Now.Before(m.orphans.nextSearch) {
		return
	}
	previous := m.orphans.slots
	m.orphans = orphans{nextSearch: m.Now.Add(orphanInterval)}
	var report []ownership
	for id := range registry.SlotID(registry.SlotCount) {
		slot := &m.Table.Slots[id]
		if !m.isOrphan(slot) {
			continue
		}
		m.orphans.slots.Add(id)
		if previous.Has(id) {
			report = append(report, ownership{Slot: id, Epoch: slot.Promised.Load()})
		}
	}
	if len(report) > 0 {
		m.Broadcast(&deposed{Slots: report})
	}
}

// isOrphan reports whether the owner that this member has accepted for slot is gone.
func (m *Machine) isOrphan(slot *registry.Slot) bool {
	owner := slot.Owner.Load()
	if owner == nil || owner == m.Self {
		return false
	}
	p := m.Peer(owner.ID)
	return p == nil || !p.Live()
}
