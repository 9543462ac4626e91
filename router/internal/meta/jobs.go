package meta

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// noteJob reports a change in the state of the caller's background job to Config.Jobs, if that is set.
func (m *Meta) noteJob(kind JobEventKind, caller *session.Session, procedure registry.ProcedureKey) {
	if m.jobs != nil {
		m.jobs(JobEvent{Kind: kind, Session: caller.ID, Realm: caller.Realm, Match: procedure.Match, URI: procedure.URI, Instance: instanceName(caller)})
	}
}

func instanceName(s *session.Session) string { return cmp.Or(s.Identity.Instance, s.Identity.AuthID) }

// noteJobFailure reports a job failure if a lease call sets the argument "failed", and returns that argument. An invalid value is treated as false,
// because rejecting the call could make the job lose its lease.
func (m *Meta) noteJobFailure(a *arguments, procedure registry.ProcedureKey) bool {
	failed, _ := a.boolean("failed")
	if failed {
		m.noteJob(JobFailed, a.caller, procedure)
	}
	return failed
}

// noteLease reports the outcome of a lease request to Config.Jobs: the job holds the lease, waits for it, or was refused.
func (m *Meta) noteLease(caller *session.Session, procedure registry.ProcedureKey, l *election.LeaseResult) {
	switch {
	case l.Held:
		m.noteJob(JobHoldsLease, caller, procedure)
	case l.Error == nil:
		m.noteJob(JobAwaitsLease, caller, procedure)
	case l.Error.URI == wamp.ErrInvalidArgument || l.Error.URI == wamp.ErrNoSuchRegistration:
		m.noteJob(JobRefused, caller, procedure)
	}
}
