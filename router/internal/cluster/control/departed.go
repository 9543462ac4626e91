package control

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// endLocalRecord removes the local registration, subscription or testament k from the registry. An active callee stays listed until
// it has handed the procedure over. If away is true, a callee also stays listed if it keeps its position in the failover
// order while it reconnects.
func (m *Machine) endLocalRecord(k registry.RecordKey, away bool) {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || k.Kind != registry.RegistrationRecord {
		m.RemoveOwn(k)
		return
	}
	e := entryOf(p, m.Self, k.Session)
	if e == nil {
		return
	}
	m.Failover.election.Withdraw(p, e, away)
}

// hasLeft reports whether the local registration k has ended, but is still kept in the registry, as during a handover.
func (m *Machine) hasLeft(k registry.RecordKey) bool {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || !p.Callees().Guarded {
		return false
	}
	e := entryOf(p, m.Self, k.Session)
	return e != nil && e.Left()
}

// registerAgain handles a REGISTER of a session whose ended registration of the same procedure is still in the registry, and
// reports whether it has answered the request. A session has one entry for a procedure. If an active callee's entry were
// replaced, its successor would start while calls are still open. So the entry is reused, and moves to the end of the
// failover order.
func (m *Machine) registerAgain(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, done func(wamp.ID, error)) bool {
	p, _ := m.Table.Find(k.Procedure())
	e := entryOf(p, m.Self, k.Session)
	s, r := *e.Standing(), p.Record(e)
	if !s.Declared || !s.Phase.Holds() || p.Callees().Find((*registry.Entry).Eligible) == nil {
		m.RemoveOwn(k)
		return false
	}
	refused := m.checkRepeatedRegister(&r, invoke)
	if refused == nil && flags != e.Flags {
		refused = &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"%q cannot be registered with other options until the calls of the previous registration have ended", k.URI)}
	}
	if refused != nil {
		m.Confirm(func() { done(0, refused) })
		return true
	}
	m.maxStamp++
	m.Failover.election.Reregister(p, e, m.maxStamp)
	m.ConfirmRegistration(k, registrationAnswer(p.ID, done))
	return true
}

// SendAway removes the registrations of a session that this replica closes and expects to reconnect. A callee may keep its
// position in the failover order meanwhile. SendAway reports whether it must be called again to remove the rest.
func (m *Machine) SendAway(session wamp.ID) (more bool) {
	return m.removeSessionRecords(session, false, true)
}

// AwaitsReturns reports whether this router still keeps ended registrations that other routers need, such as those of
// callees that are expected to reconnect. It returns false if all other routers are draining or gone.
func (m *Machine) AwaitsReturns() bool {
	if !slices.ContainsFunc(m.Peers, func(p *Peer) bool { return p.Live() && p.state != Draining }) {
		return false
	}
	return m.Failover.election.HasEndedRegistrations()
}

// hasExistingCallee reports whether v contains a callee whose invocation policy a new REGISTER of session must respect.
// Ended registrations do not count, unless they are reserved for another instance that is reconnecting.
func (m *Machine) hasExistingCallee(v *registry.CalleeList, session wamp.ID) bool {
	if !v.Guarded {
		return len(v.Entries) > 0
	}
	instance, _, identity := m.Table.InstanceOf(session)
	name := registry.Standing{Instance: instance, Identity: identity, Principal: m.Table.PrincipalOf(session)}
	return v.Find(func(e *registry.Entry) bool {
		return !e.Left() || e.Standing().Away && !e.Standing().SameInstance(&name)
	}) != nil
}
