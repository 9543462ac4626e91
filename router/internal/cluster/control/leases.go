package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Lease acquires or renews the lease for background work, if the session is the active callee. done is called once. Two
// consecutive answers with Held set have the same Term, unless the callee has released the lease between them.
func (f *Failover) Lease(r election.LeaseRequest, done func(election.LeaseResult)) {
	f.countRequestAsPong(r.Session)
	f.election.Lease(r, done)
	f.m.EndStep()
}

// ReleaseLease ends a local session's lease for a procedure or its service, if it holds one. It also answers the session's
// pending requests for that lease, so that none of them acquires the lease again.
func (f *Failover) ReleaseLease(procedure registry.ProcedureKey, session wamp.ID) {
	f.countRequestAsPong(session)
	f.election.Release(procedure, session)
	f.m.EndStep()
}

// NoteJobFailed records that a local session is about to release its lease because its job has failed.
func (f *Failover) NoteJobFailed(procedure registry.ProcedureKey, session wamp.ID) {
	f.election.NoteJobFailed(procedure, session)
}

// RecallLeases asks a local session to release its leases before the router disconnects it, and keeps it from getting
// new ones. It reports whether the session still holds any lease.
func (f *Failover) RecallLeases(session wamp.ID) (lasts bool) {
	defer f.m.EndStep()
	_, listed := f.m.Table.Sessions.Get(session)
	return listed && f.election.StopJobs(session)
}

// HandOver starts a handover of each procedure or service for which a local session that is about to end is the active
// callee and has a successor. done is called once. accepted is false if an earlier HandOver of the session is still in
// progress.
func (f *Failover) HandOver(session wamp.ID, done func(accepted bool)) {
	defer f.m.EndStep()
	_, listed := f.m.Table.Sessions.Get(session)
	if !listed || f.m.Own.sessions[session] == nil {
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { done(true) })
		return
	}
	if !f.election.Leave(session, func() { done(true) }) {
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { done(false) })
	}
}

// LeaseState describes the lease of a procedure or service, for status reports.
type LeaseState struct {
	// Session is the session that holds the lease, or 0.
	Session wamp.ID
	// Recalled is true if a handover waits for the lease to be released. It is set only at the callee's own router.
	Recalled bool
}

// LeaseOf returns the state of the lease of a procedure or a service.
func (f *Failover) LeaseOf(key registry.ProcedureKey) LeaseState {
	p, ok := f.m.Table.Find(key)
	if ok {
		key = f.electionOf(p).Key
	}
	session, recalled := f.election.LeaseOf(key)
	return LeaseState{Session: session, Recalled: recalled}
}
