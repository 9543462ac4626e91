package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Lease acquires or renews the lease for background work, if the session is the active callee. done is called once. Two
// consecutive answers with Held set have the same Term, unless the callee has released the lease between them.
func (m *Machine) Lease(r election.LeaseRequest, done func(election.LeaseResult)) {
	m.countRequestAsPong(r.Session)
	m.election.Lease(r, done)
	m.EndStep()
}

// ReleaseLease ends a local session's lease for a procedure or its service, if it holds one. It also answers the session's
// pending requests for that lease, so that none of them acquires the lease again.
func (m *Machine) ReleaseLease(procedure registry.ProcedureKey, session wamp.ID) {
	m.countRequestAsPong(session)
	m.election.Release(procedure, session)
	m.EndStep()
}

// RecallLeases asks a local session to release its leases before the router disconnects it, and keeps it from getting
// new ones. It reports whether the session still holds any lease.
func (m *Machine) RecallLeases(session wamp.ID) (lasts bool) {
	defer m.EndStep()
	_, listed := m.Table.Sessions.Get(session)
	return listed && m.election.StopJobs(session)
}

// HandOver starts a handover of each procedure or service for which a local session that is about to end is the active
// callee and has a successor. done is called once. accepted is false if an earlier HandOver of the session is still in
// progress.
func (m *Machine) HandOver(session wamp.ID, done func(accepted bool)) {
	defer m.EndStep()
	_, listed := m.Table.Sessions.Get(session)
	if !listed || m.Own.sessions[session] == nil {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { done(true) })
		return
	}
	if !m.election.Leave(session, func() { done(true) }) {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { done(false) })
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
func (m *Machine) LeaseOf(key registry.ProcedureKey) LeaseState {
	p, ok := m.Table.Find(key)
	if ok {
		key = m.electionOf(p).Key
	}
	session, recalled := m.election.LeaseOf(key)
	return LeaseState{Session: session, Recalled: recalled}
}
