package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// permission is the part of a seat that concerns the role of its session.
type permission struct {
	// forbidden is a procedure of the service that the role may not register, or the zero value. It outlasts the
	// registration that revealed it.
	forbidden Key
	// revokeAt is when the registrations may be revoked again; see revokeIfOutdone.
	revokeAt time.Time
}

func (m *Machine) isBarred(c *candidate) bool { return c.forbidden != Key{} }

// mayRegister reports false if the role of a session is known to forbid a procedure.
func (m *Machine) mayRegister(session wamp.ID, procedure Key) bool {
	info, ok := m.table.Sessions.Get(session)
	return !ok || m.rules == nil || m.rules.MayRegister(procedure.Realm, info.AuthRole, procedure.Match, procedure.URI)
}

// mayRegisterAll reports whether the role of a session may register all that a service declares and that is not optional.
// byRole keeps the answers, since most instances have the same role.
func (m *Machine) mayRegisterAll(key Key, session wamp.ID, byRole map[string]bool) bool {
	s := m.declared[key]
	info, ok := m.table.Sessions.Get(session)
	if s == nil || m.rules == nil || !ok {
		return true
	}
	may, known := byRole[info.AuthRole]
	if !known {
		forbids := m.forbids(session)
		may = !slices.ContainsFunc(s.scope.Patterns, forbids) && !slices.ContainsFunc(s.scope.Procedures, forbids)
		byRole[info.AuthRole] = may
	}
	return may
}

// forbids returns a function that reports whether a procedure is not optional, and the role of a session may not register it.
func (m *Machine) forbids(session wamp.ID) func(Key) bool {
	return func(procedure Key) bool { return !m.mayRegister(session, procedure) && !m.isOptional(procedure) }
}

// findForbidden returns a procedure of a service that is not optional and that the role of a session may not register, or
// the zero value. It considers the one found before, those that are listed, and those of instances that may register
// all that the session has. So of two roles that each have only a part, neither bars the other.
func (m *Machine) findForbidden(key Key, session wamp.ID, before Key) Key {
	s := m.declared[key]
	forbids := m.forbids(session)
	if before != (Key{}) && s.scope.contains(before) && forbids(before) {
		return before
	}
	procedures := slices.Clone(s.listed)
	own := m.proceduresOf(key, session)
	for _, other := range slices.Sorted(maps.Keys(m.rosters[key])) {
		if !slices.ContainsFunc(own, func(procedure Key) bool { return !m.mayRegister(other, procedure) }) {
			procedures = append(procedures, m.proceduresOf(key, other)...)
		}
	}
	at := slices.IndexFunc(procedures, forbids)
	if at < 0 {
		return Key{}
	}
	return procedures[at]
}

func (m *Machine) logForbidden(service Key, session wamp.ID, procedure Key) {
	if procedure != (Key{}) {
		m.logger.Warn("a callee cannot become active: its role may not register another procedure of the service",
			"service", service.ServiceID(), "realm", service.Realm, "session", session, "procedure", procedure.URI)
	}
}
