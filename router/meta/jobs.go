package meta

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// noteJob passes an event of a caller's job to Config.Jobs.
func (m *Meta) noteJob(kind contract.JobEventKind, caller *session.Session, procedure cluster.ProcedureKey) {
	if m.jobs != nil {
		m.jobs(contract.JobEvent{Kind: kind, Session: caller.ID, Realm: caller.Realm, Match: procedure.Match, URI: procedure.URI})
	}
}

// noteJobFailure notes the argument failed of a call about a lease. An invalid value must not cost a job its lease, so
// it counts as false.
func (m *Meta) noteJobFailure(a *arguments, procedure cluster.ProcedureKey) {
	failed, _ := a.boolean("failed")
	if failed {
		m.noteJob(contract.JobFailed, a.caller, procedure)
	}
}

// noteLease notes the answer to a request for a lease.
func (m *Meta) noteLease(caller *session.Session, procedure cluster.ProcedureKey, l *control.Leased) {
	switch {
	case l.Held:
		m.noteJob(contract.JobHolds, caller, procedure)
	case l.Error == nil:
		m.noteJob(contract.JobWaits, caller, procedure)
	case l.Error.URI == wamp.ErrInvalidArgument || l.Error.URI == wamp.ErrNoSuchRegistration:
		m.noteJob(contract.JobRefused, caller, procedure)
	}
}
