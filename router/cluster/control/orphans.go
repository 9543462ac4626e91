package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// orphanInterval is the time between two searches for orphans. An ordinary claim is complete much sooner.
const orphanInterval = time.Second

// orphans are the slots that this member has promised to a member that is gone.
//
// Their candidate claims them, unless it acts as their owner already. That happens if the other member was
// lost before its claim reached that owner. This member then sends the owner nothing and refuses its turns,
// so the owner must claim the slots again, with a higher epoch.
type orphans struct {
	// slots are those that the last search found.
	slots      registry.SlotSet
	nextSearch time.Time
}

// reportOrphans deposes the earlier owners of the slots that were orphans in two searches in a row.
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

// isOrphan reports whether a slot is promised to a member that is gone.
func (m *Machine) isOrphan(slot *registry.Slot) bool {
	owner := slot.Owner.Load()
	if owner == nil || owner == m.Self {
		return false
	}
	p := m.Peer(owner.ID)
	return p == nil || !p.Live()
}
