package meta

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Lease calls need no permission, so their answers must not reveal other sessions' registrations or their declarations. A
// procedure or service that the caller has not registered is treated as if it did not exist, and errors repeat only the
// caller's own arguments.

// leaseTarget is the procedure or service whose lease a call requests or releases.
type leaseTarget struct {
	// procedure is the key of the procedure or service. It is the zero value if the call names an unknown id or service.
	procedure registry.ProcedureKey
	// description identifies the target in error messages, using only the caller's own arguments.
	description string
}

func (t *leaseTarget) exists() bool { return t.procedure != registry.ProcedureKey{} }

func (t *leaseTarget) notRegistered() error {
	return &registry.Error{URI: wamp.ErrNoSuchRegistration, Message: "this session has not registered " + t.description}
}

// leaseTarget parses the target of a lease call: a URI or registration id in the first argument, or the keyword argument
// "service".
func (m *Meta) leaseTarget(a *arguments) (leaseTarget, error) {
	_, isURI, _ := a.str(0, "registration", false)
	if isURI {
		match, uri, err := a.procedureName()
		if err != nil {
			return leaseTarget{}, err // before uri is copied, since it may be as long as the message
		}
		return leaseTarget{procedure: registry.ProcedureKey{Match: match, URI: strings.Clone(uri)}, description: fmt.Sprintf("%q", uri)}, nil
	}
	service, given, err := a.str(keywordOnly, "service", false)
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
	target := leaseTarget{description: fmt.Sprintf("a procedure with the id %d", id)}
	p, _, _ := m.realm.Activation(m.findRegistration(a, id))
	target.procedure = p.ProcedureKey
	return target, nil
}

// leasedService returns the lease target for the service called name. If several namespaces have such a service, it
// considers only the services of which the caller is an instance.
func (m *Meta) leasedService(a *arguments, name string) (leaseTarget, error) {
	target := leaseTarget{description: fmt.Sprintf("a procedure of a service %.300q with invoke single, first or last", name)}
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

// isInstance reports whether the caller is an instance of service, that is, a candidate in the election of its active
// instance.
func (m *Meta) isInstance(a *arguments, service string) bool {
	election, _, _ := m.realm.Activation(m.realm.ProcedureID(wamp.Exact, registry.ServiceKey(a.caller.Realm, service).URI))
	return slices.ContainsFunc(election.Callees, func(c registry.CalleeInfo) bool { return c.Session == a.caller.ID })
}

// startLease begins a call of wamp.service.lease.
func (m *Meta) startLease(a *arguments, done func(wamp.Payload, error)) {
	_, isURI, _ := a.str(0, "registration", false) // an invalid argument is reported by leaseTarget below
	if !isURI {
		// Looking up an id or a service may block while the cluster's routing state is being updated.
		a.caller.Via().BeforeWait()
	}
	target, err := m.leaseTarget(a)
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	request, err := a.leaseRequest(target.procedure)
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	if !target.exists() {
		done(wamp.Payload{}, target.notRegistered())
		return
	}
	format := a.caller.Format()
	running := runningJobsOf(a.caller)
	job := session.JobOf(a.payload)
	caller := a.caller
	request.JobFailed = m.noteJobFailure(a, target.procedure)
	m.realm.Lease(request, func(l election.LeaseResult) {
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
		// Other errors concern the caller's own registration, so they are safe to disclose.
		default:
			done(wamp.Payload{}, l.Error)
		}
	})
	m.reportJobProgress(a, target.procedure) // last, so that this work cannot delay the renewal of the lease
}

// leaseRequest parses the keyword arguments of a request for the lease of procedure.
func (a *arguments) leaseRequest(procedure registry.ProcedureKey) (r election.LeaseRequest, err error) {
	r = election.LeaseRequest{Procedure: procedure, Session: a.caller.ID, Age: a.caller.Waited()}
	token, _, err := a.str(keywordOnly, "token", false)
	if err != nil || len(token) > wampext.MaxLeaseToken || !utf8.ValidString(token) {
		return r, a.invalid("token", "must be a text of at most %d bytes", wampext.MaxLeaseToken)
	}
	r.Token = strings.Clone(token)
	r.Ended, err = a.term("ended")
	if err != nil {
		return r, err
	}
	r.Wait, err = a.boolean("wait")
	return r, err
}

// runningJobsOf returns s.RunningJobs, which it creates on first use. Only the goroutine that reads the session's connection
// may call it.
func runningJobsOf(s *session.Session) *session.RunningJobs {
	if s.RunningJobs == nil {
		s.RunningJobs = &session.RunningJobs{}
	}
	return s.RunningJobs
}

// releaseLease implements wamp.service.release. It also succeeds if the caller does not hold the lease.
func (m *Meta) releaseLease(a *arguments) (result, error) {
	target, err := m.leaseTarget(a)
	if err == nil && target.exists() {
		runningJobsOf(a.caller).Set(session.JobOf(a.payload), false)
		failed := m.noteJobFailure(a, target.procedure)
		m.noteJob(JobReleased, a.caller, target.procedure)
		m.realm.ReleaseLease(target.procedure, a.caller.ID, failed)
		m.reportJobProgress(a, target.procedure)
	}
	return result{}, err
}
