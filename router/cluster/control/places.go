package control

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// endOwn ends a record of a session here. That of a holder stays until it has handed the procedure over,
// and with away that of a callee that keeps its place.
func (m *Machine) endOwn(k registry.RecordKey, away bool) {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || k.Kind != registry.RegistrationRecord {
		m.RemoveOwn(k)
		return
	}
	e := entryOf(p, m.Self, k.Session)
	if e == nil {
		return
	}
	m.election.End(p, e, away)
}

// hasLeft reports whether a record of the own list is that of a registration that has ended.
func (m *Machine) hasLeft(k registry.RecordKey) bool {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || !p.Callees().Guarded {
		return false
	}
	e := entryOf(p, m.Self, k.Session)
	return e != nil && e.Left()
}

// registerAgain handles a REGISTER of a session whose earlier record is still listed, and reports whether it
// has answered it. A session has one record for a procedure. If that of a holder were replaced, the next callee
// would begin beside its open calls. So it is used again, with the last place.
func (m *Machine) registerAgain(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, done func(wamp.ID, error)) bool {
	p, _ := m.Table.Find(k.Procedure())
	e := entryOf(p, m.Self, k.Session)
	s, r := *e.Standing(), p.Record(e)
	if !s.Declared || !s.Phase.Holds() || p.Callees().Find((*registry.Entry).Eligible) == nil {
		m.RemoveOwn(k)
		return false
	}
	refused := m.registeredAlready(&r, invoke)
	if refused == nil && flags != e.Flags {
		refused = &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"%q cannot be registered with other options until the calls of the previous registration have ended", k.URI)}
	}
	if refused != nil {
		m.Confirm(func() { done(0, refused) })
		return true
	}
	m.maxStamp++
	m.election.Revive(p, e, m.maxStamp)
	m.ConfirmRegistration(k, registrationAnswer(p.ID, done))
	return true
}

// SendAway is UnregisterAll for a session that this replica ends, and that is expected to connect again.
func (m *Machine) SendAway(session wamp.ID) (more bool) {
	return m.removeSessionRecords(session, false, true)
}

// KeepsPlace reports whether a session here keeps a place when it is sent away.
func (m *Machine) KeepsPlace(session wamp.ID) bool {
	for _, e := range m.ownCallees(session) {
		if e.Standing().Returns {
			return true
		}
	}
	return false
}

// AwaitsReturns reports whether this replica has records of callees that have left, and another replica needs
// them.
func (m *Machine) AwaitsReturns() bool {
	if !slices.ContainsFunc(m.Peers, func(p *Peer) bool { return p.Live() && p.state != Draining }) {
		return false
	}
	return m.election.HasLeftRecords()
}

// occupied reports whether a list has a callee that a new registration of a session must agree with. A place
// that is kept is free for its own instance.
func (m *Machine) occupied(v *registry.CalleeList, session wamp.ID) bool {
	if !v.Guarded {
		return len(v.Entries) > 0
	}
	instance, _, identity := m.Table.InstanceOf(session)
	name := standing.Standing{Instance: instance, Identity: identity, Principal: m.Table.PrincipalOf(session)}
	return v.Find(func(e *registry.Entry) bool {
		return !e.Left() || e.Standing().Away && !e.Standing().SameInstance(&name)
	}) != nil
}
