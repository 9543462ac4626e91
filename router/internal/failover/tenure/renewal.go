package tenure

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file renews and releases the leases of local sessions. lease.go replicates leases between routers.

// Renewal identifies one extension of a lease. The zero value means that the lease was not extended.
type Renewal struct {
	term, serial uint64
	until        time.Time
}

// findElected returns the election state and the votes of a local session that has won its election and is still active. For any
// other session, both are nil.
func (l *Ledger) findElected(candidateID CandidateID) (*tenure, *ballot) {
	t, b := l.findLocal(candidateID)
	if b == nil || !b.won || !t.Phase.Holds() {
		return nil, nil
	}
	return t, b
}

// MayRenew reports whether a local session may take or renew the lease for its background job. If another session's lease
// prevents that, as after a network partition, Host.Wake is called when that lease ends.
func (l *Ledger) MayRenew(candidateID CandidateID) bool {
	t, b := l.findElected(candidateID)
	if b == nil || l.isSuspended(b) {
		return false
	}
	for _, other := range l.overlapsOf(t.scopeState) {
		if other.lease != nil && other.lease.session != candidateID.Session {
			other.WakeOnChange(candidateID)
			return false
		}
	}
	return true
}

// Renew extends an elected local session's lease for job to at least duration from now. It returns the zero value if
// [Ledger.MayRenew] is false. The callee must not be answered until [Ledger.Confirmed] is true.
func (l *Ledger) Renew(candidateID CandidateID, job Key, duration time.Duration) Renewal {
	if !l.MayRenew(candidateID) {
		return Renewal{}
	}
	t, b := l.findElected(candidateID)
	until := l.now.Add(duration + leaseMargin(duration))
	next := &lease{scopeState: t.scopeState, session: candidateID.Session, term: t.Term, until: until, token: b.token, jobs: map[Key]time.Time{}}
	old := l.leases[candidateID.Election]
	if old.isHeldBy(candidateID.Session) {
		for other, end := range old.jobs {
			if l.now.Before(end) {
				next.jobs[other] = end
			}
		}
		// Never shorten the lease: an earlier renewal may have had a longer duration.
		next.until = until.Add(max(old.until.Sub(until), 0))
	}
	next.jobs[job] = next.until
	l.publish(candidateID.Election, next, l.needsMajority(candidateID.Election))
	return Renewal{term: next.term, serial: next.serial, until: until}
}

// HasJob reports whether a local session holds an unexpired lease for job.
func (l *Ledger) HasJob(candidateID CandidateID, job Key) bool {
	held := l.leases[candidateID.Election]
	return held.isHeldBy(candidateID.Session) && l.now.Before(held.jobs[job])
}

// IsValid reports whether the session is still elected in the term of the lease renewal r, and its lease lasts at least as
// long as r promised.
func (l *Ledger) IsValid(candidateID CandidateID, r Renewal) bool {
	_, b := l.findElected(candidateID)
	current := l.leases[candidateID.Election]
	return b != nil && b.term == r.term && current.isHeldBy(candidateID.Session) && !current.until.Before(r.until)
}

// Confirmed reports whether the lease renewal r may be granted to the callee. The renewal must still be valid. If the
// election needs a majority, a majority of the routers must also have acknowledged r, and still vote for the callee.
func (l *Ledger) Confirmed(candidateID CandidateID, r Renewal) bool {
	if !l.IsValid(candidateID, r) {
		return false
	}
	if !l.needsMajority(candidateID.Election) {
		return true
	}
	b := l.ballots[candidateID]
	acknowledgers := l.table.Side()
	for _, acked := range b.acks {
		if acked.serial >= r.serial {
			acknowledgers.Add(acked.by.Voter())
		}
	}
	return acknowledgers.IsMajority() && l.hasValidMajority(b)
}

// leaseAck holds the serial number of the latest lease change that a router has acknowledged.
type leaseAck struct {
	by     *registry.Member
	serial uint64
}

// OnLeaseAck records that another router has acknowledged a lease renewal.
func (l *Ledger) OnLeaseAck(from *registry.Member, ack *LeaseAck) {
	b := l.ballots[CandidateID{ack.Election, ack.Session}]
	if b == nil {
		return
	}
	if b.acks == nil {
		b.acks = map[string]leaseAck{}
	}
	b.acks[from.Replica] = leaseAck{by: from, serial: max(b.acks[from.Replica].serial, ack.Serial)}
}

// Release removes the background jobs that the predicate selects from a local session's lease, and releases the lease if no
// job remains. The callee must have stopped these jobs.
func (l *Ledger) Release(candidateID CandidateID, ends func(job Key) bool) {
	held := l.leases[candidateID.Election]
	if !held.isHeldBy(candidateID.Session) {
		return
	}
	maps.DeleteFunc(held.jobs, func(job Key, until time.Time) bool { return ends(job) || !l.now.Before(until) })
	if len(held.jobs) == 0 {
		l.publish(candidateID.Election, &lease{session: candidateID.Session, term: held.term, until: held.until}, false)
	}
}

// SetToken sets the secret of the following renewals of a local session. See [Ledger.ReleaseAbandoned].
func (l *Ledger) SetToken(candidateID CandidateID, token string) {
	b := l.ballots[candidateID]
	if b != nil {
		b.token = token
	}
}

// ReleaseAbandoned releases the leases of procedure that a process has taken in its earlier sessions, up to the term ended. The
// process has stopped their jobs, and proves with token that they were its own. session is its present session.
func (l *Ledger) ReleaseAbandoned(procedure Key, session wamp.ID, token string, ended uint64) {
	if token == "" || ended == 0 {
		return
	}
	for _, state := range slices.Clone(l.Overlapping(procedure, "")) {
		held := state.lease
		if held != nil && held.session != session && held.token == token && held.term <= ended {
			// The earlier session's router may have made renewals that this one has not seen, so outrank them all.
			l.broadcast(state.election, &lease{session: held.session, term: held.term, serial: math.MaxUint64, until: held.until}, false)
		}
	}
}
