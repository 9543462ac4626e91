package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// electionOf returns the registry entry of the service that elects the active callee of p, or else p itself.
func (f *Failover) electionOf(p *registry.Procedure) *registry.Procedure {
	key, follows := p.Callees().Follows()
	if !follows {
		return p
	}
	service, ok := f.m.Table.Find(key)
	if !ok {
		return p
	}
	return service
}

// serviceAndCandidate returns the registry's entry for service, and the local session's entry among the instances that can become
// active for it. Each is nil if it does not exist.
func (f *Failover) serviceAndCandidate(service registry.ProcedureKey, session wamp.ID) (*registry.Procedure, *registry.Entry) {
	p, ok := f.m.Table.Find(service)
	if !ok {
		return nil, nil
	}
	return p, entryOf(p, f.m.Self, session)
}

// resign withdraws a session from the election of the active instance in all of its services. This precedes the removal of
// its registrations, of which there may be thousands.
func (f *Failover) resign(session wamp.ID, away bool) {
	for _, service := range f.election.Candidacies(session) {
		p, e := f.serviceAndCandidate(service, session)
		if !e.Left() {
			f.election.Withdraw(p, e, away)
		}
	}
}

// Resign withdraws a closed session from the election of its services' active instances, so that standbys can take over
// before its many registrations are removed. It returns the services that are being taken over. CloseSession must follow.
// The parameter few is the largest number of registrations whose removal delays no take-over; for a session with no more
// than that, Resign does nothing and returns nil.
func (f *Failover) Resign(session wamp.ID, few int) (services []registry.ProcedureKey) {
	of := f.m.Own.sessions[session]
	if of == nil || len(of.registrations) <= few {
		return nil
	}
	for _, service := range f.election.Candidacies(session) {
		p, e := f.serviceAndCandidate(service, session)
		if p.Callees().Holder() == e && !e.Left() && len(p.Callees().Entries) > 1 {
			services = append(services, service)
		}
	}
	if len(services) > 0 {
		f.election.CloseSession(session)
		f.resign(session, false)
		f.m.EndStep()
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
func (f *Failover) singleServiceOf(k registry.RecordKey, invoke registry.Policy) (registry.ProcedureKey, bool) {
	id := f.election.ServiceFor(k.Procedure())
	if id == "" {
		return registry.ProcedureKey{}, false
	}
	d := f.m.Table.Declaration(k.Procedure())
	service := registry.ServiceKey(k.Realm, id)
	return service, d.Invoke == registry.Single && (invoke == registry.Single || d.Override)
}

// reportRegisterConflict informs the election of a service with the policy single that the REGISTER k conflicts with another session's
// registration, if it does.
func (f *Failover) reportRegisterConflict(service registry.ProcedureKey, k registry.RecordKey) {
	p, registered := f.m.Table.Find(k.Procedure())
	if registered && entryOf(p, f.m.Self, k.Session) == nil && f.m.hasExistingCallee(p.Callees(), k.Session) {
		f.election.NoteRefused(service, p.Key, k.Session)
	}
}

func (f *Failover) isCandidate(service registry.ProcedureKey, session wamp.ID) bool {
	_, e := f.serviceAndCandidate(service, session)
	return e != nil && !e.Left()
}

// registerInSingleService handles a REGISTER for a service with the policy single. It first asks the router that owns the
// service to admit the session as the service's instance. That router admits only one session. So if two instances register
// at once, one of them gets all procedures.
func (f *Failover) registerInSingleService(r *serviceRegistration) {
	key := registry.RecordKey{Realm: r.service.Realm, URI: r.service.URI, Session: r.key.Session}
	if f.m.pendingRegistrationsByKey[key] == nil {
		f.m.Register(key, registry.Single, 0, r.callee, func(wamp.ID, error) {})
	}
	a := f.m.pendingRegistrationsByKey[key]
	if a == nil {
		f.continueServiceRegistration(r)
		return
	}
	f.m.addDependent(a, r.key, r.done, func() {
		refusal := a.refusal
		if refusal != nil && refusal.URI != wamp.ErrProcedureAlreadyExists && refusal.URI != wamp.ErrInvocationPolicyMismatch {
			f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { r.done(0, refusal) })
			return
		}
		f.continueServiceRegistration(r)
	})
}

// continueServiceRegistration continues a REGISTER for a service with the policy single, once it is decided which session is
// the service's one instance. If another session was chosen, r's session waits until that session has stopped registering,
// and may then register the procedures that are still free. The session with more procedures becomes active, and the other
// loses its registrations.
func (f *Failover) continueServiceRegistration(r *serviceRegistration) {
	p, registered := f.m.Table.Find(r.key.Procedure())
	taken := registered && f.m.hasExistingCallee(p.Callees(), r.key.Session)
	_, hasCandidates := f.m.Table.Find(r.service)
	switch {
	case f.isCandidate(r.service, r.key.Session), !taken && f.election.HasStoppedRegistering(r.service):
		f.m.registerProcedure(r.key, r.invoke, r.flags, r.callee, r.done)
	case taken && hasCandidates || !f.m.Now.Before(r.deadline):
		err := &registry.Error{URI: wamp.ErrProcedureAlreadyExists, Message: fmt.Sprintf(
			"%q belongs to the service %s, which has invoke \"single\", and another session has registered its procedures",
			r.key.URI, r.service.ServiceID())}
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { r.done(0, err) })
	default:
		f.deferredRegistrations = append(f.deferredRegistrations, r)
	}
}

// retryDeferredRegistrations retries the REGISTERs that wait for another instance of their service to finish registering or to leave.
func (f *Failover) retryDeferredRegistrations() {
	deferred := f.deferredRegistrations
	f.deferredRegistrations = nil
	for _, r := range deferred {
		_, hasCandidates := f.m.Table.Find(r.service)
		if hasCandidates || !f.m.Now.Before(r.deadline) {
			f.continueServiceRegistration(r)
		} else {
			f.registerInSingleService(r)
		}
	}
}

// dropDeferredRegistrations removes a session's REGISTERs that wait for another instance of their service.
func (f *Failover) dropDeferredRegistrations(session wamp.ID) {
	ofSession := func(r *serviceRegistration) bool { return r.key.Session == session }
	for _, r := range f.deferredRegistrations {
		if ofSession(r) {
			f.m.failIfSessionEnding(r.callee, r.done)
		}
	}
	f.deferredRegistrations = slices.DeleteFunc(f.deferredRegistrations, ofSession)
}
