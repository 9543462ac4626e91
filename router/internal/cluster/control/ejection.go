package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Eject makes routers skip a failing local callee until the Unix time until, or ends that if until is 0. It also replicates
// the kind of failure, callee.EjectedAsUnavailable. It returns false if the callee has left.
func Eject(m *Machine, callee *registry.Record, until uint32) bool {
	defer m.EndStep()
	e, ok := m.OwnRecord(callee.Key)
	if !ok || e.Stamp != callee.Stamp {
		return false
	}
	unavailable := until != 0 && callee.EjectedAsUnavailable
	if e.EjectedUntil != until || e.EjectedAsUnavailable != unavailable {
		e.EjectedAsUnavailable = unavailable
		e.EjectedUntil = until
		m.updateRecord(m.Self, &e)
		m.Own.insert(e)
	}
	return true
}
