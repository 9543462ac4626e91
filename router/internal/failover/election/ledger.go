package election

import (
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file connects the election state machine to its tenure.Ledger, which keeps the votes, terms and leases.

// VoteTTL is how long a router must keep a disconnected peer's registrations, because the peer may still rely on this
// router's votes for them.
const VoteTTL = tenure.VoteTTL

// Scope is a set of procedures.
type Scope = tenure.Scope

// ledgerHost lets the tenure.Ledger, which keeps the votes and leases, query the Machine, send messages and set timers.
// tenure.Host describes the methods.
type ledgerHost struct{ m *Machine }

func (h ledgerHost) Peers() []*registry.Member { return h.m.host.Peers() }

func (h ledgerHost) HasAllRegistrations() bool { return h.m.host.HasAllRegistrations() }

func (h ledgerHost) FoundedCluster() bool { return h.m.host.FoundedCluster() }

func (h ledgerHost) Exclusive(election Key) bool { return h.m.list(election).Exclusive }

func (h ledgerHost) LeaseDuration(election Key) time.Duration {
	return leaseDuration(h.m.failoverOf(election))
}

func (h ledgerHost) DeclaredScope(election Key) cbor.ByteString { return h.m.declaredScope(election) }

func (h ledgerHost) Send(to *registry.Member, message any) {
	switch news := message.(type) {
	case *tenure.LeaseUpdate:
		message = newsOf(news)
	case *tenure.LatestTerm:
		message = &News{Election: news.Election, Session: news.Session, Claim: news.Claim, LatestTerm: news.Latest}
	}
	h.m.Out.Messages = append(h.m.Out.Messages, Envelope{To: to, Message: message})
}

func (h ledgerHost) Wake(s tenure.CandidateID) { h.m.wakeSession(s.Election, s.Session) }

func (h ledgerHost) WakeAt(s tenure.CandidateID, at time.Time) {
	h.m.wakeCandidateAt(h.m.elections[s.Election].candidates[s.Session], candidateKey{s.Election, s.Session}, at)
}

func (h ledgerHost) ExpireAt(election Key, at time.Time) { h.m.setTimer(at, election, 0) }

func (h ledgerHost) LeaseChanged(election Key) {
	h.m.Out.Changed = append(h.m.Out.Changed, election)
	h.m.Wake(election)
}

// id returns the election and session of c, the key under which its votes and lease are kept.
func (c *candidate) id() tenure.CandidateID {
	return tenure.CandidateID{Election: c.key, Session: c.entry.Session}
}

// noteTenure reports a change of an election candidate's entry to the ledger of votes, terms and leases. old and next are
// the entry before and after the change, and either may be nil. list is the callee list before the change.
func (m *Machine) noteTenure(el *election, list *registry.CalleeList, old, next *registry.Entry) {
	isTenured := func(e *registry.Entry) bool { return e != nil && e.Standing().Phase != registry.Standby }
	switch {
	case isTenured(next):
		r := tenure.Record{Member: next.Member, Session: next.Session, RegistrationSeq: next.Stamp, Position: next.Place(), Tenure: next.Standing().Tenure}
		if r.Term == 0 {
			holder := electedCalleeOf(list)
			r.HadElectedRival = holder != nil && holder.Session != r.Session && list.Tenure(holder).Term != 0
		}
		m.ledger.Observe(el.key, r)
	case isTenured(old):
		m.ledger.Observe(el.key, tenure.Record{Member: old.Member, Session: old.Session})
	}
}

// scopeStateOf returns the set of procedures for which the callee e is elected or collecting votes, with their election
// state. It returns nil if e is a standby.
func (m *Machine) scopeStateOf(election Key, e *registry.Entry) *tenure.ScopeState {
	_, t := m.ledger.TenureOf(tenure.CandidateID{Election: election, Session: e.Session}, e.Member)
	return t
}

// wakeOnChange schedules c to be evaluated again when the set of procedures t changes its election state, or when the lease
// on that set ends. It does not block.
func wakeOnChange(t *tenure.ScopeState, c *candidate) { t.WakeOnChange(c.id()) }

// Votes returns the other routers' votes for the elected local callee e, and the number of routers of which it needs a
// majority. Call routing checks that majority before each call.
func (m *Machine) Votes(election Key, e *registry.Entry) (votes []registry.Vote, electorate *atomic.Int64) {
	holder := tenure.CandidateID{Election: election, Session: e.Session}
	return m.ledger.Votes(holder), m.ledger.Electorate(holder)
}

// NoteRegistrationsReceived must be called when another router's full list of registrations has arrived, which implies that its leases have
// arrived too.
func (m *Machine) NoteRegistrationsReceived() { m.ledger.NoteRegistrationsReceived() }

// hasLease reports whether session holds the lease to run a background job. election is the key of the job's service or
// procedure.
func (m *Machine) hasLease(election Key, session wamp.ID) bool {
	lessee, t := m.ledger.LeaseOf(election)
	return t != nil && lessee == session
}

// ownLease returns the set of procedures that c's lease covers, or nil if c holds no lease.
func (m *Machine) ownLease(c *candidate) *tenure.ScopeState {
	lessee, t := m.ledger.LeaseOf(c.key)
	if lessee != c.entry.Session {
		return nil
	}
	return t
}

// leaseCovers reports whether any lease covers procedure. If so, and c is not nil, c is evaluated again when that lease
// ends.
func (m *Machine) leaseCovers(procedure Key, c *candidate) bool {
	t := m.ledger.LeaseCovering(procedure)
	if t != nil && c != nil {
		wakeOnChange(t, c)
	}
	return t != nil
}

// LeaseOf returns the session that holds an election's lease, or 0. stops is true if a handover has asked the session's job
// to stop, which only the session's own router knows.
func (m *Machine) LeaseOf(election Key) (session wamp.ID, stops bool) {
	session, _ = m.ledger.LeaseOf(election)
	el := m.elections[election]
	return session, el != nil && el.candidates[session] != nil && phases[el.candidates[session].phase].handsOver
}
