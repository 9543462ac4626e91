package tenure

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A lease, the time-limited permission to run a background job, is replicated separately from the registrations, since it
// must outlive the session, its router and the WampService or WampProcedure. The callee measures the lease from when it sent
// its request. Each router measures from when it learned of the lease, which is later. So the lease expires at the callee
// first.

const (
	// maxLeaseMargin caps the margin of 10 % that routers add to a lease in case the callee's clock is slow.
	maxLeaseMargin = 500 * time.Millisecond
	// releasedLeaseTTL is how long a released lease is remembered, since older renewals may still arrive from other routers.
	releasedLeaseTTL = 5 * time.Second
)

// lease is this router's latest information on which session may run the background job of a service or procedure, and until
// when.
type lease struct {
	// scopeState is the set of procedures that the lease covers, or nil once the lease is released. The released lease stays
	// in the ledger, so that a delayed renewal cannot revive it.
	scopeState *ScopeState
	session    wamp.ID
	// term is the election term in which the lease was granted, and serial numbers its renewals and its release. Together
	// they show which of two updates is newer. Only the router of the session elected in that term makes such updates,
	// except for ReleaseAbandoned.
	term, serial uint64
	until        time.Time
	// token is the secret with which the process that has the lease can release it from another session, or "".
	token string
	// jobs maps each background job that still uses the lease to the lease's expiry for that job. It is set only at the
	// router to which the session is connected.
	jobs map[Key]time.Time
	// sentTo lists the peer connections on which this router has sent the current version of the lease.
	sentTo []registry.Vote
}

func (l *lease) isHeld() bool { return l != nil && l.scopeState != nil }

func (l *lease) isHeldBy(session wamp.ID) bool { return l.isHeld() && l.session == session }

// leaseMargin returns how long routers honor a lease beyond its duration.
func leaseMargin(duration time.Duration) time.Duration { return min(duration/10, maxLeaseMargin) }

// LeaseOf returns the session that holds an election's lease, and the set of procedures that the lease covers. If there is
// no lease, it returns 0 and nil.
func (l *Ledger) LeaseOf(election Key) (wamp.ID, *ScopeState) {
	held := l.leases[election]
	if !held.isHeld() {
		return 0, nil
	}
	return held.session, held.scopeState
}

// LeaseCovering returns a set of procedures that contains procedure and is covered by a lease, or nil.
func (l *Ledger) LeaseCovering(procedure Key) *ScopeState {
	if len(l.leases) == 0 {
		return nil
	}
	for _, t := range l.Overlapping(procedure, "") {
		if t.lease != nil {
			return t
		}
	}
	return nil
}

// Leases returns the current and the recently released leases. They must be sent to each newly connected router, ahead of
// this router's registrations.
func (l *Ledger) Leases() (all []*LeaseUpdate) {
	for _, election := range slices.SortedFunc(maps.Keys(l.leases), Key.Compare) {
		all = append(all, l.leaseUpdateOf(election, l.leases[election], true))
	}
	return all
}

// store replaces an election's lease with next, or removes it if next is nil. It notifies the host if a lease begins or
// ends.
func (l *Ledger) store(election Key, next *lease) {
	old := l.leases[election]
	delete(l.leases, election)
	if next != nil {
		l.leases[election] = next
		l.host.ExpireAt(election, next.until)
	}
	if old.isHeld() {
		old.scopeState.lease = nil
	}
	if next.isHeld() {
		next.scopeState.lease = next
	}
	if old.isHeld() && old.scopeState.lease == nil {
		l.noteChange(old.scopeState)
	}
	if old.isHeld() != next.isHeld() {
		l.host.LeaseChanged(election)
	}
}

// Expire forgets the lease of an election if it has run out.
func (l *Ledger) Expire(election Key) {
	held := l.leases[election]
	if held != nil && !l.now.Before(held.until) {
		l.store(election, nil)
	}
}

// publish stores a lease that this router has granted, renewed or released, and sends it to the other routers. If confirm is
// true, they are asked to acknowledge it.
func (l *Ledger) publish(election Key, next *lease, confirm bool) {
	l.serial++
	next.serial = l.serial
	l.broadcast(election, next, confirm)
}

// broadcast is like publish, for a lease that has its serial.
func (l *Ledger) broadcast(election Key, next *lease, confirm bool) {
	old := l.leases[election]
	renews := old.isHeld() && old.term == next.term // if true, the lease covers the same procedures as before
	l.store(election, next)
	for _, peer := range l.host.Peers() {
		if !peer.Connected.Load() {
			continue
		}
		hasScope := renews && slices.Contains(old.sentTo, linkTo(peer))
		news := l.leaseUpdateOf(election, next, !hasScope)
		news.Confirm = confirm
		next.sentTo = append(next.sentTo, linkTo(peer))
		l.host.Send(peer, news)
	}
}

func (l *Ledger) leaseUpdateOf(election Key, of *lease, withScope bool) *LeaseUpdate {
	news := &LeaseUpdate{CandidateID: CandidateID{election, of.session}, Term: of.term, Serial: of.serial}
	if !of.isHeld() {
		return news
	}
	news.Remaining = max(of.until.Sub(l.now), 1)
	news.Token = of.token
	if withScope {
		news.Scope = of.scopeState.scope
	}
	return news
}

// forwardLease sends the lease that covers the set of procedures t, if any, to a router that has requested a vote. It does
// nothing if the lease's latest renewal was already sent on the current link to that router.
func (l *Ledger) forwardLease(to *registry.Member, t *ScopeState) {
	held := t.lease
	// An expired lease is not forwarded, or two routers would keep extending it for each other.
	if held == nil || !l.now.Before(held.until) {
		return
	}
	if slices.Contains(held.sentTo, linkTo(to)) {
		return
	}
	held.sentTo = append(held.sentTo, linkTo(to))
	l.host.Send(to, l.leaseUpdateOf(t.election, held, true))
}

// OnLeaseUpdate stores a lease change from another router, unless a later change is known. If the sender asks for an
// acknowledgement, it gets one unless another session competes with the lease's holder.
func (l *Ledger) OnLeaseUpdate(from *registry.Member, news *LeaseUpdate) {
	l.maxTerm = max(l.maxTerm, news.Term)
	holder := l.find(news.CandidateID, from)
	if holder != nil && holder.Term != news.Term {
		holder = nil
	}
	old := l.leases[news.Election]
	if old == nil || cmp.Or(cmp.Compare(news.Term, old.term), cmp.Compare(news.Serial, old.serial)) > 0 {
		next := &lease{session: news.Session, term: news.Term, serial: news.Serial, until: l.now.Add(releasedLeaseTTL)}
		if news.Remaining > 0 {
			next.until = l.now.Add(news.Remaining)
			next.token = news.Token
			next.scopeState = l.scopeStateOfUpdate(news, old, holder)
		}
		l.store(news.Election, next)
	}
	if news.Confirm && holder != nil && !l.hasRival(holder, l.needsMajority(news.Election)) {
		l.host.Send(from, &LeaseAck{Election: news.Election, Session: news.Session, Serial: news.Serial})
	}
}

// scopeStateOfUpdate returns the set of procedures covered by a lease that another router has granted or renewed. If the
// message omits the set, it is taken from the previous lease (old), from the elected session (holder), or from this router's
// configuration. old and holder may be nil.
func (l *Ledger) scopeStateOfUpdate(news *LeaseUpdate, old *lease, holder *tenure) *ScopeState {
	switch {
	case !news.Election.IsService():
		return l.scopes.acquire(news.Election, "")
	case !news.Scope.isEmpty():
		return l.scopes.acquire(news.Election, news.Scope.Encode())
	case old.isHeld() && old.term == news.Term:
		return old.scopeState
	case holder != nil:
		return holder.scopeState
	}
	return l.scopes.acquire(news.Election, l.host.DeclaredScope(news.Election))
}

// NoteRegistrationsReceived must be called when another router's full list of registrations and leases has arrived. It tracks whether this
// router has received the leases of all routers since it started.
func (l *Ledger) NoteRegistrationsReceived() {
	l.receivedAllLeases = l.receivedAllLeases || l.host.HasAllRegistrations()
}

// mayHaveForgottenLease reports whether a lease that this router acknowledged before its restart may still be valid without
// its knowledge. That usually ends within milliseconds, when all other routers have sent their leases.
func (l *Ledger) mayHaveForgottenLease(election Key) bool {
	l.NoteRegistrationsReceived()
	duration := l.host.LeaseDuration(election)
	return !l.receivedAllLeases && l.now.Sub(l.started) < duration+leaseMargin(duration)
}
