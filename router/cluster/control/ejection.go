package control

import (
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
