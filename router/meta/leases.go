package meta

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The calls about a lease need no permission, so their answers must not depend on what other sessions have registered
// or what is declared for those. Whatever the caller has no part in is answered like something that does not exist,
// and errors repeat only the caller's own arguments.

// leaseTarget is what a call about a lease names.
type leaseTarget struct {
	// procedure is the zero value if the realm has nothing of that name.
	procedure cluster.ProcedureKey
	// asNamed describes it in the words of the caller.
	asNamed string
}

func (t *leaseTarget) exists() bool { return t.procedure != cluster.ProcedureKey{} }

func (t *leaseTarget) notRegistered() error {
	return &cluster.Error{URI: wamp.ErrNoSuchRegistration, Message: "this session has not registered " + t.asNamed}
}

// leaseTarget reads the first argument of a call about a lease, or the argument service.
func (m *Meta) leaseTarget(a *arguments) (leaseTarget, error) {
	_, isURI, _ := a.str(0, "registration", false)
	if isURI {
		match, uri, err := a.procedureName()
		return leaseTarget{procedure: cluster.ProcedureKey{Match: match, URI: strings.Clone(uri)}, asNamed: fmt.Sprintf("%q", uri)}, err
	}
	service, given, err := a.str(named, "service", false)
	if err != nil {
		return leaseTarget{}, err
	}
	if given {
		return m.leasedService(a, service)
	}
	id, err := a.id(0, "registration", true)
	if err != nil {
		return leaseTarget{}, err
	}
	target := leaseTarget{asNamed: fmt.Sprintf("a procedure with the id %d", id)}
	realm, ok := m.realm.(failoverRealm)
	if ok {
		p, _, _ := realm.Activation(m.findRegistration(a, id))
		target.procedure = p.ProcedureKey
	}
	return target, nil
}

// leasedService returns the service with a name. Among several, only those count that the caller is an instance of.
func (m *Meta) leasedService(a *arguments, name string) (leaseTarget, error) {
	target := leaseTarget{asNamed: fmt.Sprintf("a procedure of a service %.300q with invoke single, first or last", name)}
	found := m.servicesNamed(name)
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(id string) bool { return !m.isInstance(a, id) })
	}
	if len(found) > 1 {
		return target, a.ambiguousService()
	}
	if len(found) == 1 {
		target.procedure = registry.ServiceKey(a.caller.Realm, found[0])
	}
	return target, nil
}

// isInstance reports whether the caller takes part in the election of a service.
func (m *Meta) isInstance(a *arguments, service string) bool {
	realm, ok := m.realm.(failoverRealm)
	if !ok {
		return false
	}
	election, _, _ := realm.Activation(m.procedureID(a.caller.Realm, cluster.Exact, registry.ServiceKey(a.caller.Realm, service).URI))
	return slices.ContainsFunc(election.Callees, func(c registry.CalleeInfo) bool { return c.Session == a.caller.ID })
}

// startLease begins a call of wamp.service.lease.
func (m *Meta) startLease(realm serviceRealm, a *arguments, done func(wamp.Payload, error)) {
	_, isURI, _ := a.str(0, "registration", false) // leaseTarget reports the error
	if !isURI {
		a.caller.Via().BeforeWait() // looking up an id or a service waits for the control step
	}
	target, err := m.leaseTarget(a)
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	wait, err := a.boolean("wait")
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	if !target.exists() {
		done(wamp.Payload{}, target.notRegistered())
		return
	}
	format := a.caller.Format()
	request := control.LeaseRequest{Procedure: target.procedure, Session: a.caller.ID, Wait: wait, Age: a.caller.Waited()}
	running := runningJobsOf(a.caller)
	job := contract.JobOf(a.payload)
	caller := a.caller
	m.noteJobFailure(a, target.procedure)
	realm.Lease(request, func(l control.Leased) {
		m.noteLease(caller, target.procedure, &l)
		running.Set(job, l.Held)
		running.NoteAnswer(l.Duration)
		switch {
		case l.Error == nil:
			done(wamp.NewPayload(format, []any{map[string]any{
				"held": l.Held, "term": l.Term, "duration": l.Duration.Milliseconds(), "release": l.Recalled, "exclusive": l.Exclusive,
			}}, nil))
		case l.Error.URI == wamp.ErrNoSuchRegistration:
			done(wamp.Payload{}, target.notRegistered())
		default: // about a registration of the caller
			done(wamp.Payload{}, l.Error)
		}
	})
	m.noteReadings(a, target.procedure) // last, so that it cannot delay the renewal
}

// runningJobsOf returns the running jobs of a session. Only for the goroutine that reads its connection.
func runningJobsOf(s *session.Session) *contract.RunningJobs {
	if s.RunningJobs == nil {
		s.RunningJobs = &contract.RunningJobs{}
	}
	return s.RunningJobs
}

// releaseLease implements wamp.service.release. It succeeds if the caller has no such lease.
func (m *Meta) releaseLease(a *arguments) (result, error) {
	target, err := m.leaseTarget(a)
	realm, ok := m.realm.(serviceRealm)
	if ok && err == nil && target.exists() {
		runningJobsOf(a.caller).Set(contract.JobOf(a.payload), false)
		m.noteJobFailure(a, target.procedure)
		m.noteJob(contract.JobReleased, a.caller, target.procedure)
		realm.ReleaseLease(target.procedure, a.caller.ID)
		m.noteReadings(a, target.procedure)
	}
	return result{}, err
}
