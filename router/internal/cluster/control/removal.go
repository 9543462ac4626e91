package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// removeCallee removes one registration of a lost member. Unlike removeCallees, it builds no temporary collections.
func (m *Machine) removeCallee(who *registry.Member, k registry.RecordKey) {
	if e, ok := m.registrationOf(who, k); ok {
		m.removeRecord(who, &e, true)
	}
}

// removeCallees removes registrations of a member, which are all for one procedure.
func (m *Machine) removeCallees(who *registry.Member, keys []registry.RecordKey) {
	p, ok := m.Table.Find(keys[0].Procedure())
	if !ok {
		return
	}
	sessions := make(map[wamp.ID]bool, len(keys))
	for _, k := range keys {
		sessions[k.Session] = true
	}
	m.removeSelectedCallees(who, p, func(e *registry.Entry) bool { return e.Member == who && sessions[e.Session] })
}

// removeSelectedCallees removes the selected callees of p, which must all belong to the member who. It replaces the list of
// callees once, so that the loss of a router with a large pool does not copy the list for each of them.
func (m *Machine) removeSelectedCallees(who *registry.Member, p *registry.Procedure, selected func(*registry.Entry) bool) {
	var entries []*registry.Entry
	var records []registry.Record
	list := p.Callees()
	for i := range list.Entries {
		if e := &list.Entries[i]; selected(e) {
			entries = append(entries, e)
			records = append(records, p.Record(e))
		}
	}
	if len(entries) == 0 {
		return
	}
	for i, entry := range entries {
		m.countMemory(p.Key.Realm, -m.sizeOfRecord(who, &records[i]))
		m.noteCalleeRemoval(p, entry, &records[i])
	}
	last := &records[len(records)-1]
	m.updateCallees(p, last, nil, selected)
	for i, entry := range entries {
		m.Failover.election.OnRegistrationChanged(p, list, entry, nil)
		if !entry.Left() {
			m.emitProcedure(RegistrationUnregistered, p, &records[i])
		}
	}
	m.finishCalleeRemoval(p, last)
}

// noteCalleeRemoval prepares the removal of the callee entry from p. It subtracts the registration e from the registry's
// checksum, and records the removal in the session's pingHistory and in p's activeCalleeTracker. It must be called before
// the callee list changes.
func (m *Machine) noteCalleeRemoval(p *registry.Procedure, entry *registry.Entry, e *registry.Record) {
	m.hashSum -= e.Hash()
	if pinged := m.Failover.liveness.histories[entry.Session]; pinged != nil {
		pinged.unregisteredAt = m.Now
	}
	w := m.Failover.scheduleActiveCheck(p, e)
	if w != nil {
		w.noteRemoval(entry)
	}
}

// finishCalleeRemoval reports the procedure p as changed. If e was its last callee, it also saves the round-robin position
// and emits RegistrationDeleted.
func (m *Machine) finishCalleeRemoval(p *registry.Procedure, e *registry.Record) {
	m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
	if len(p.Callees().Entries) == 0 {
		m.countMemory(e.Key.Realm, -sizeOfName(&e.Key))
		m.saveRotation(p)
		m.emitProcedure(RegistrationDeleted, p, e)
	}
}
