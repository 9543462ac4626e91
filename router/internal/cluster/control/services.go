package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// electionOf returns the registry entry of the service that elects the active callee of p, or else p itself.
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

// serviceAndCandidate returns the registry's entry for service, and the local session's entry among the instances that can become
// active for it. Each is nil if it does not exist.
func (m *Machine) serviceAndCandidate(service registry.ProcedureKey, session wamp.ID) (*registry.Procedure, *registry.Entry) {
	p, ok := m.Table.Find(service)
	if !ok {
		return nil, nil
	}
	return p, entryOf(p, m.Self, session)
}

// resign withdraws a session from the election of the active instance in all of its services. This precedes the removal of
// its registrations, of which there may be thousands.
func (m *Machine) resign(session wamp.ID, away bool) {
	for _, service := range m.election.Candidacies(session) {
		p, e := m.serviceAndCandidate(service, session)
		if !e.Left() {
			m.election.Withdraw(p, e, away)
		}
	}
}

// Resign withdraws a closed session from the election of its services' active instances, so that standbys can take over
// before its many registrations are removed. It returns the services that are being taken over. CloseSession must follow.
// The parameter few is the largest number of registrations whose removal delays no take-over; for a session with no more
// than that, Resign does nothing and returns nil.
func (m *Machine) Resign(session wamp.ID, few int) (services []registry.ProcedureKey) {
	of := m.Own.sessions[session]
	if of == nil || len(of.registrations) <= few {
		return nil
	}
	for _, service := range m.election.Candidacies(session) {
		p, e := m.serviceAndCandidate(service, session)
		if p.Callees().Holder() == e && !e.Left() && len(p.Callees().Entries) > 1 {
			services = append(services, service)
		}
	}
	if len(services) > 0 {
		m.election.CloseSession(session)
		m.resign(session, false)
		m.EndStep()
	}
	return services
}

// serviceRegistration is a REGISTER for a procedure of a service with the policy single, from a session that is not yet
// admitted as an instance of that service.
type serviceRegistration struct {
	key      registry.RecordKey
	service  registry.ProcedureKey
	invoke   registry.Policy
	flags    registry.RegistrationFlags
	callee   Callee
	done     func(wamp.ID, error)
	deadline time.Time
}

// singleServiceOf returns the service with the policy single that a REGISTER is for, and reports whether there is one.
func (m *Machine) singleServiceOf(k registry.RecordKey, invoke registry.Policy) (registry.ProcedureKey, bool) {
	id := m.election.ServiceFor(k.Procedure())
	if id == "" {
		return registry.ProcedureKey{}, false
	}
	d := m.Table.Declaration(k.Procedure())
	service := registry.ServiceKey(k.Realm, id)
	return service, d.Invoke == registry.Single && (invoke == registry.Single || d.Override)
}

// reportRegisterConflict informs the election of a service with the policy single that the REGISTER k conflicts with another session's
// registration, if it does.
func (m *Machine) reportRegisterConflict(service registry.ProcedureKey, k registry.RecordKey) {
	p, registered := m.Table.Find(k.Procedure())
	if registered && entryOf(p, m.Self, k.Session) == nil && m.hasExistingCallee(p.Callees(), k.Session) {
		m.election.NoteRefused(service, p.Key, k.Session)
	}
}

func (m *Machine) isCandidate(service registry.ProcedureKey, session wamp.ID) bool {
	_, e := m.serviceAndCandidate(service, session)
	return e != nil && !e.Left()
}

// registerInSingleService handles a REGISTER for a service with the policy single. It first asks the router that owns the
// service to admit the session as the service's instance. That router admits only one session. So if two instances register
// at once, one of them gets all procedures.
func (m *Machine) registerInSingleService(r *serviceRegistration) {
	key := registry.RecordKey{Realm: r.service.Realm, URI: r.service.URI, Session: r.key.Session}
	if m.pendingRegistrationsByKey[key] == nil {
		m.Register(key, registry.Single, 0, r.callee, func(wamp.ID, error) {})
	}
	a := m.pendingRegistrationsByKey[key]
	if a == nil {
		m.continueServiceRegistration(r)
		return
	}
	m.addDependent(a, r.done, func() {
		refusal := a.refusal
		if refusal != nil && refusal.URI != wamp.ErrProcedureAlreadyExists && refusal.URI != wamp.ErrInvocationPolicyMismatch {
			m.Out.Callbacks = append(m.Out.Callbacks, func() { r.done(0, refusal) })
			return
		}
		m.continueServiceRegistration(r)
	})
}

// continueServiceRegistration continues a REGISTER for a service with the policy single, once it is decided which session is
// the service's one instance. If another session was chosen, r's session waits until that session has stopped registering,
// and may then register the procedures that are still free. The session with more procedures becomes active, and the other
// loses its registrations.
func (m *Machine) continueServiceRegistration(r *serviceRegistration) {
	p, registered := m.Table.Find(r.key.Procedure())
	taken := registered && m.hasExistingCallee(p.Callees(), r.key.Session)
	_, hasCandidates := m.Table.Find(r.service)
	switch {
	case m.isCandidate(r.service, r.key.Session), !taken && m.election.HasStoppedRegistering(r.service):
		m.registerProcedure(r.key, r.invoke, r.flags, r.callee, r.done)
	case taken && hasCandidates || !m.Now.Before(r.deadline):
		err := &registry.Error{URI: wamp.ErrProcedureAlreadyExists, Message: fmt.Sprintf(
			"%q belongs to the service %s, which has invoke \"single\", and another session has registered its procedures",
			r.key.URI, r.service.ServiceID())}
		m.Out.Callbacks = append(m.Out.Callbacks, func() { r.done(0, err) })
	default:
		m.failover.deferredRegistrations = append(m.failover.deferredRegistrations, r)
	}
}

// retryDeferredRegistrations retries the REGISTERs that wait for another instance of their service to finish registering or to leave.
func (m *Machine) retryDeferredRegistrations() {
	deferred := m.failover.deferredRegistrations
	m.failover.deferredRegistrations = nil
	for _, r := range deferred {
		_, hasCandidates := m.Table.Find(r.service)
		if hasCandidates || !m.Now.Before(r.deadline) {
			m.continueServiceRegistration(r)
		} else {
			m.registerInSingleService(r)
		}
	}
}

// dropDeferredRegistrations removes a session's REGISTERs that wait for another instance of their service.
func (m *Machine) dropDeferredRegistrations(session wamp.ID) {
	ofSession := func(r *serviceRegistration) bool { return r.key.Session == session }
	for _, r := range m.failover.deferredRegistrations {
		if ofSession(r) {
			m.failIfSessionEnding(r.callee, r.done)
		}
	}
	m.failover.deferredRegistrations = slices.DeleteFunc(m.failover.deferredRegistrations, ofSession)
}
