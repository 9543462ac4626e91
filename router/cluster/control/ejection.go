package control

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// SetEjected ejects a callee here until a time in seconds since 1970, or ends its ejection if until is
// 0. It reports false if the callee has left.
func (m *Machine) SetEjected(k registry.RecordKey, stamp uint64, until uint32) bool {
	defer m.EndStep()
	e, ok := m.OwnRecord(k)
	if !ok || e.Stamp != stamp {
		return false
	}
	if until == 0 && m.Table.Flaw.Is(registry.FlawNoReadmission) {
		return true
	}
	if e.EjectedUntil != until {
		e.EjectedUntil = until
		m.updateRecord(m.Self, &e)
		m.Own.insert(e)
	}
	return true
}

// supportsEjections reports whether the member's release has ejections. The previous one would handle
// the change of a record as a callee that left and another one that registered.
func (p *Peer) supportsEjections() bool { return p.SupportsMarks.Load() }

// forPreviousRelease returns the change without ejections. Members that have the records already
// ignore them then.
func (d *RecordsChange) forPreviousRelease() *RecordsChange {
	if !slices.ContainsFunc(d.Add, func(e registry.Record) bool { return e.EjectedUntil != 0 }) {
		return d
	}
	previous := &RecordsChange{From: d.From, To: d.To, Add: slices.Clone(d.Add), Remove: d.Remove}
	clearEjections(previous.Add)
	return previous
}

func clearEjections(records []registry.Record) {
	for i := range records {
		records[i].EjectedUntil = 0
	}
}
