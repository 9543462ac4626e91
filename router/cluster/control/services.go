package control

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A service has no election of its own kind. Its candidacies pass through the same tenure as the callees of a
// procedure (see registry/service.go). This file keeps them in step with the registrations: a session has a
// candidacy while one of its records names the service. moves.go has how a procedure enters and leaves a service.

// serviceKey returns the key of the service that a standing names.
func serviceKey(p *registry.Procedure, s *standing.Standing) registry.ProcedureKey {
	return registry.ServiceKey(p.Key.Realm, s.Service)
}

// declaredService returns the id of the service in which a procedure should be elected, or "".
func (m *Machine) declaredService(key registry.ProcedureKey) string {
	d := m.Table.Declaration(key)
	if d == nil || d.Failover == nil || d.Invoke == registry.RoundRobin || d.Invoke == registry.Random {
		return ""
	}
	if key.IsService() || m.failover.members.older || m.Table.Flaw.Is(registry.FlawSplitService) {
		return ""
	}
	return d.Service
}

// electionOf returns the service that a procedure follows, or else the procedure.
func (m *Machine) electionOf(p *registry.Procedure) *registry.Procedure {
	key, follows := p.Callees().Follows()
	if !follows {
		return p
	}
	service, ok := m.Table.Find(key)
	if !ok {
		return p
	}
	return service
}

// candidacy returns the list of a service and the record of a session here in it. Each is nil if there is none.
func (m *Machine) candidacy(service registry.ProcedureKey, session wamp.ID) (*registry.Procedure, *registry.Entry) {
	p, ok := m.Table.Find(service)
	if !ok {
		return nil, nil
	}
	return p, entryOf(p, m.Self, session)
}

// ownProceduresOf yields the records of a session here that name a service, in no order.
func (m *Machine) ownProceduresOf(service registry.ProcedureKey, session wamp.ID) func(func(*registry.Procedure, *registry.Entry) bool) {
	return func(yield func(*registry.Procedure, *registry.Entry) bool) {
		of := m.Own.sessions[session]
		if of == nil {
			return
		}
		for id := range of.registrations {
			p, ok := m.Table.Procedures.Get(id)
			if !ok {
				continue
			}
			e := entryOf(p, m.Self, session)
			if e != nil && e.Standing().Service == service.ServiceID() && !yield(p, e) {
				return
			}
		}
	}
}

// touchServices marks the procedures of all services, present and former, for reconciliation.
func (m *Machine) touchServices() {
	m.Table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		_, follows := p.Callees().Follows()
		d := m.Table.Declaration(p.Key)
		if !follows && (d == nil || d.Service == "") {
			return
		}
		if w := m.touch(p, &registry.Record{Invoke: p.Callees().Invoke, Detail: p.Record(&p.Callees().Entries[0]).Detail}); w != nil {
			w.allDue = true
		}
		m.Table.UpdateCallees(p, nil, nil)
		m.noteMoving(p)
		m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
	})
}

// reportServices reports all services as changed.
func (m *Machine) reportServices() {
	for key := range m.Table.Declarations() {
		if key.IsService() {
			m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, key)
		}
	}
}

// restsInService reports whether a list needs no watch, because its service decides for all of its callees.
func (m *Machine) restsInService(key registry.ProcedureKey, v *registry.CalleeList) bool {
	if len(v.Entries) == 0 { // a pattern selects any number of procedures in the course of time
		d := m.Table.Declaration(key)
		return d != nil && d.Service != "" && !key.IsService()
	}
	service, follows := v.Follows()
	return follows && v.Find(func(e *registry.Entry) bool { return e.Standing().Service != service.ServiceID() }) == nil
}

// maintainCandidacy ends a candidacy whose session has no procedure of the service any more, and ejects it while one
// of them is ejected. It reports false if it has changed the record.
func (m *Machine) maintainCandidacy(c *callee) bool {
	if c.next.Left {
		return true
	}
	registered := false
	ejectedUntil := uint32(0)
	recount := c.ejectionsChanged
	c.ejectionsChanged = false
	for _, e := range m.ownProceduresOf(c.p.Key, c.entry.Session) {
		registered = registered || !e.Left()
		ejectedUntil = max(ejectedUntil, e.EjectedUntil)
		if registered && !recount {
			return true
		}
	}
	r := c.p.Record(c.entry)
	switch {
	case registered && r.EjectedUntil != ejectedUntil:
		r.EjectedUntil = ejectedUntil
		m.updateRecord(m.Self, &r)
		m.Own.insert(r)
		return false
	case registered:
		return true
	case m.asksFor(c.p.Key, c.entry.Session):
		m.again(c)
		return true
	case c.next.Phase.Holds() && len(c.list.Entries) > 1 && (c.declared == nil || m.failover.members.older):
		return true // the service is dissolved, and no standby whose replica learns that later may take it over
	case c.declared == nil && len(c.list.Entries) == 1:
		m.RemoveOwn(r.Key) // there is nothing to hand over, and the lease has moved with its procedure
		return false
	}
	m.endOwn(r.Key, false)
	return false
}

// asksFor reports whether a session waits for its place in a procedure of a service.
func (m *Machine) asksFor(service registry.ProcedureKey, session wamp.ID) bool {
	for _, a := range m.asks {
		if a.key.Session == session && m.declaredService(a.key.Procedure()) == service.ServiceID() {
			return true
		}
	}
	return false
}

// noteServiceChange is the part of noteOwnChange for candidacies and for records that name a service.
func (m *Machine) noteServiceChange(p *registry.Procedure, old, next *registry.Entry) {
	all := m.failover.candidacies
	switch {
	case p.Key.IsService() && old == nil:
		all[next.Session] = append(all[next.Session], p.Key)
	case p.Key.IsService() && next == nil:
		// A new slice, since resign may be ranging over the old one.
		all[old.Session] = slices.DeleteFunc(slices.Clone(all[old.Session]), func(key registry.ProcedureKey) bool { return key == p.Key })
		if len(all[old.Session]) == 0 {
			delete(all, old.Session)
		}
	case old != nil && old.Standing().Service != "":
		service, candidate := m.candidacy(serviceKey(p, old.Standing()), old.Session)
		if candidate == nil {
			return
		}
		c := m.wake(service, candidate)
		c.ejectionsChanged = c.ejectionsChanged || old.EjectedUntil != 0 || next != nil && next.EjectedUntil != 0
	}
}

// ending is how far the end of a session here has come.
type ending uint8

const (
	// endingRetires means that the replica is about to send the session away. It gets no new lease.
	endingRetires ending = iota + 1
	// endingGhost means that the session is dropped because its instance has returned in another one.
	endingGhost
)

// sessionOpen reports whether a session here may still answer calls.
func (m *Machine) sessionOpen(session wamp.ID) bool {
	_, listed := m.Table.Sessions.Get(session)
	_, closing := m.failover.closing[session]
	return listed && !closing
}

// resign ends the candidacies of a session. That comes before the end of its registrations, of which there may be
// thousands.
func (m *Machine) resign(session wamp.ID, away bool) {
	for _, service := range m.failover.candidacies[session] {
		if _, e := m.candidacy(service, session); e != nil && !e.Left() {
			m.endOwn(candidacyKey(service, session), away)
		}
	}
}

// Resign begins the end of a session that has closed, and returns the services that a standby is taking over from
// it. CloseSession must follow. It returns nil and does nothing if the session has at most few registrations, since
// their removal delays no take-over.
func (m *Machine) Resign(session wamp.ID, few int) (services []registry.ProcedureKey) {
	of := m.Own.sessions[session]
	if of == nil || len(of.registrations) <= few {
		return nil
	}
	for _, service := range m.failover.candidacies[session] {
		p, e := m.candidacy(service, session)
		if p.Callees().Holder() == e && !e.Left() && len(p.Callees().Entries) > 1 {
			services = append(services, service)
		}
	}
	if len(services) > 0 {
		m.failover.closing[session] = struct{}{}
		m.resign(session, false)
		m.EndStep()
	}
	return services
}

// registerInSingleService handles the first REGISTERs of a session in a service with the policy single, and reports
// false for all others. They wait for the session's candidacy, which the owner of the service grants to one session.
// So of two instances that register at once, one gets all procedures.
func (m *Machine) registerInSingleService(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, c registry.CalleeHandle, done func(wamp.ID, error)) bool {
	id := m.declaredService(k.Procedure())
	if id == "" {
		return false
	}
	d := m.Table.Declaration(k.Procedure())
	service := registry.ServiceKey(k.Realm, id)
	stands := func() bool {
		_, e := m.candidacy(service, k.Session)
		return e != nil && !e.Left()
	}
	if d == nil || d.Invoke != registry.Single || invoke != registry.Single && !d.Override || stands() {
		return false
	}
	refuse := func(a *pendingAsk) {
		err := &registry.Error{URI: wamp.ErrProcedureAlreadyExists, Message: fmt.Sprintf(
			"%q belongs to the service %s, which has invoke \"single\", and another session has registered its procedures", k.URI, id)}
		if a != nil && a.refusal != nil && a.refusal.URI != err.URI {
			err = a.refusal
		}
		m.Out.Callbacks = append(m.Out.Callbacks, func() { done(0, err) })
	}
	key := candidacyKey(service, k.Session)
	if m.askOf[key] == nil {
		m.Register(key, registry.Single, 0, c, func(wamp.ID, error) {})
	}
	a := m.askOf[key]
	if a == nil {
		refuse(nil)
		return true
	}
	m.followers++
	a.followers = append(a.followers, func() {
		if stands() {
			m.Register(k, invoke, flags, c, done)
		} else {
			refuse(a)
		}
	})
	return true
}

// revokeService revokes the registrations of a session whose candidacy in a service with the policy single has lost
// against another one.
func (m *Machine) revokeService(k registry.RecordKey) {
	var keys []registry.RecordKey
	for p, e := range m.ownProceduresOf(k.Procedure(), k.Session) {
		keys = append(keys, p.Record(e).Key)
	}
	slices.SortFunc(keys, registry.CompareKeys)
	for _, key := range keys {
		if !m.withdrawRegistration(key) {
			m.Out.Revoked = append(m.Out.Revoked, key)
		}
	}
}

// ElectsServices reports whether all members have a release with services, leases and drained instances.
func (m *Machine) ElectsServices() bool { return !m.failover.members.older }
