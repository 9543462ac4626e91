package registry

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// entryState holds a callee's failover and election state. Entry refers to it by pointer because most callees have none.
type entryState struct {
	Standing
	encoded cbor.ByteString
	votes   []Vote // the other routers' votes for making a local callee active
	// voterCount is a number of routers. An elected local callee needs the votes of more than half of that many, even if the
	// cluster has shrunk since. It is nil for other callees.
	voterCount *atomic.Int64
	// awaitsActivationEvent is true if the callee is local and has not yet been sent the event that tells it the term in which it was
	// elected.
	awaitsActivationEvent bool
}

var emptyFailoverState Standing

// Standing returns the callee's failover and election state, such as whether it is active or unreachable. The result is
// never nil, and must not be modified.
func (e *Entry) Standing() *Standing {
	if e.state == nil {
		return &emptyFailoverState
	}
	return &e.state.Standing
}

// SetStanding sets the callee's failover and election state from Record.Detail, together with the votes for the callee. It
// must be called before the entry is added to a list.
func (e *Entry) SetStanding(detail cbor.ByteString, votes []Vote) {
	e.state = nil
	if detail == "" {
		return
	}
	if s, err := DecodeStanding(detail); err == nil {
		e.state = &entryState{Standing: s, encoded: detail, votes: votes}
	}
}

// SetElectorate makes an elected local callee need the votes of more than half of the given number of routers, even if the
// cluster has shrunk. The election keeps updating that number. SetStanding must be called first. electorate may be nil.
func (e *Entry) SetElectorate(electorate *atomic.Int64) {
	if e.state != nil {
		e.state.voterCount = electorate
	}
}

// AwaitAnnouncement marks a newly elected local callee so that it gets no calls yet: it must first receive the meta event
// with its election term. It does not block. SetStanding must be called before.
func (e *Entry) AwaitAnnouncement() { e.state.awaitsActivationEvent = true }

// Unreachable reports whether the callee's host has stopped responding.
func (e *Entry) Unreachable() bool { return e.state != nil && e.state.Unreachable }

// Left reports whether the registration has ended. It can stay in the callee list while the callee finishes its calls or
// reconnects.
func (e *Entry) Left() bool { return e.state != nil && e.state.Left }

// Place returns the callee's position in the order in which standbys take over. That is the sequence number of its
// registration, or of its original registration if the instance has reconnected.
func (e *Entry) Place() uint64 { return cmp.Or(e.Standing().Place, e.Stamp) }

// Eligible reports whether the callee can become active: it is still registered, is not drained, and its router is
// reachable.
func (e *Entry) Eligible() bool {
	return (e.state == nil || !e.state.Left && !e.state.Drained) && e.Member.Up.Load()
}

// Handicap returns how unhealthy the callee is, from 0 (healthy) to 4 (its router is lost), and the cause. A callee with a
// lower value is preferred as the active callee.
func (e *Entry) Handicap() (int, Cause) {
	switch {
	case !e.Member.Up.Load():
		return 4, RouterLost
	case e.Unreachable():
		return 3, Unreachable
	case e.EjectedUntil != 0:
		return 2, Ejected
	case e.Standing().Drained:
		return 1, InstanceDrained
	case e.Member.Draining.Load() && !e.Standing().Returns:
		return 1, Drain
	}
	return 0, ""
}

// Find returns the first callee that satisfies the predicate, or nil.
func (l *CalleeList) Find(which func(*Entry) bool) *Entry {
	for i := range l.Entries {
		if which(&l.Entries[i]) {
			return &l.Entries[i]
		}
	}
	return nil
}

// Holder returns the elected callee, or nil. If there are several, as after a network partition, it returns the callee to
// which the others must yield.
func (l *CalleeList) Holder() *Entry {
	if l.service != nil {
		return l.SameSession(l.service.list.Load().Holder())
	}
	var best *Entry
	if index := l.index.Load(); index != nil {
		for _, e := range index.nonStandbys {
			if e.state.Phase.Holds() {
				best = l.winnerAmongElected(best, e)
			}
		}
		return best
	}
	for i := range l.Entries {
		if e := &l.Entries[i]; e.Standing().Phase.Holds() {
			best = l.winnerAmongElected(best, e)
		}
	}
	return best
}

// winnerAmongElected returns which of two callees stays active if both were elected, as after a network partition. The first
// argument may be nil.
func (l *CalleeList) winnerAmongElected(best, e *Entry) *Entry {
	if (l.Exclusive || e.Member.Up.Load()) && (best == nil || l.compareElected(e, best) < 0) {
		return e
	}
	return best
}

func (l *CalleeList) compareElected(a, b *Entry) int {
	s, t := a.Standing(), b.Standing()
	if l.Exclusive && s.Term != t.Term {
		return cmp.Compare(t.Term, s.Term)
	}
	return cmp.Or(trueFirst(!s.CutOff, !t.CutOff), cmp.Compare(s.Phase, t.Phase), trueFirst(s.Pinned, t.Pinned), l.compareCandidates(a, b))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// compareCandidates orders callees by how suitable they are as the active callee, best first: by health, then by whether
// they lack procedures, then by preference, then by the invocation policy.
func (l *CalleeList) compareCandidates(a, b *Entry) int {
	x, _ := a.Handicap()
	y, _ := b.Handicap()
	last := l.Invoke == Last || l.newestWinsConflict
	order := succession.Compare(a.Standing().Succession(a.Stamp, x), b.Standing().Succession(b.Stamp, y), last)
	switch {
	case order != 0:
		return order
	case last:
		return cmp.Compare(b.Session, a.Session)
	}
	return cmp.Compare(a.Session, b.Session)
}

// Best returns the best candidate for active callee among the eligible callees that satisfy the predicate, or nil.
func (l *CalleeList) Best(which func(*Entry) bool) *Entry {
	var best *Entry
	for i := range l.Entries {
		if e := &l.Entries[i]; which(e) {
			best = l.Better(best, e)
		}
	}
	return best
}

// Better returns the better candidate for active callee. That is e if e is eligible and ranks higher than the best candidate
// so far, which may be nil.
func (l *CalleeList) Better(best, e *Entry) *Entry {
	if e.Eligible() && (best == nil || l.compareCandidates(e, best) < 0) {
		return e
	}
	return best
}

// Successor returns the callee to which the old active callee is handing over, or nil if that callee cannot become active.
func (l *CalleeList) Successor(old *Entry) *Entry {
	var best *Entry
	named := l.withStamp(old.Standing().Successor)
	for i := range named {
		best = l.Better(best, &named[i])
	}
	return best
}

// LastReleased returns the formerly active callee that has most recently handed over and still waits for its successor to
// become active, or nil.
func (l *CalleeList) LastReleased() *Entry {
	var last *Entry
	l.eachNonStandby(func(e *Entry) {
		if e.state.Phase == HandedOver && (last == nil || e.state.Term > last.state.Term) {
			last = e
		}
	})
	return last
}

// Predecessor returns the callee that is handing the procedure over to e, or nil.
func (l *CalleeList) Predecessor(e *Entry) *Entry {
	if old := l.LastReleased(); old != nil && old.Standing().Successor == e.Stamp {
		return old
	}
	return nil
}

// Next returns the callee that should be elected if the procedure has no elected callee, or nil. It prefers the successor
// named in a handover, then a formerly active callee that only needs a new term, and then the best standby.
func (l *CalleeList) Next() *Entry {
	if l.service != nil {
		return l.SameSession(l.service.list.Load().Next())
	}
	if old := l.LastReleased(); old != nil {
		if e := l.Successor(old); e != nil {
			return e
		}
	}
	var recovering *Entry
	l.eachNonStandby(func(e *Entry) {
		if e.state.Cause == Recovered && e.state.Phase == Claiming {
			recovering = l.Better(recovering, e)
		}
	})
	if recovering != nil {
		return recovering
	}
	return l.Best(func(*Entry) bool { return true })
}

// Active returns the callee that gets all calls under the policy single, first or last, or nil.
func (l *CalleeList) Active() *Entry {
	switch {
	case l.Open():
		return nil
	case l.Held:
		return l.Holder()
	}
	return l.Choose(0, &Skip{})
}

// Target returns the callee that calls go to or wait for under the invocation policy single, first or last, or nil.
func (l *CalleeList) Target() *Entry {
	if e := l.Active(); e != nil || !l.Held {
		return e
	}
	if !l.Served() {
		return nil
	}
	if e := l.Next(); e != nil {
		return e
	}
	return l.Find(func(e *Entry) bool { return e.Member.Up.Load() })
}

// Candidacy returns the entry that holds the election state of the callee e, or nil. For a procedure of a service, that is the
// session's entry in the service's list.
func (l *CalleeList) Candidacy(e *Entry) *Entry {
	_, candidacy := l.electionEntry(e)
	return candidacy
}

// ActiveCandidate is like [CalleeList.Active], but for a procedure of a service it returns the entry in the service's list.
// That instance need not have the procedure.
func (l *CalleeList) ActiveCandidate() *Entry {
	if l.service != nil {
		return l.service.list.Load().Holder()
	}
	return l.Active()
}

// IsUndecided reports whether the callee own may be about to become active, because it is eligible and no other instance
// serves. own is nil if it has not registered yet. lost is a session of the same instance that has ended, or 0.
func (l *CalleeList) IsUndecided(own *Entry, lost wamp.ID) bool {
	if own != nil && (own.Left() || cmp.Or(l.Candidacy(own), own).Standing().Drained) {
		return false
	}
	active := l.ActiveCandidate()
	if active == nil || active.Left() || !active.Member.Up.Load() {
		return true
	}
	return active.Session == lost || own != nil && active.Session == own.Session
}

// Paused reports whether calls for e must wait, because e is reconnecting, is handing over, or is not active yet.
func (l *CalleeList) Paused(e *Entry) bool {
	return l.Guarded && (e.Left() || e.Standing().Deferring || e.Standing().Paused || l.Held && l.Tenure(e).Phase != Active)
}

// Vote is another router's consent to making a callee active. It is valid until the links to that router break.
type Vote struct {
	Member *Member
	Links  uint64 // Member's connection count when the vote arrived; a reconnect invalidates the vote
}

// Backed reports whether an elected callee's votes are still a majority of the routers. It counts this router, and each
// voter that has recently answered a heartbeat or connection probe. After such an answer, a voter refuses to vote for
// another callee for longer than the answer is counted here. So no other callee can have a majority.
func (t *Table) Backed(votes []Vote, now time.Time) bool { return t.BackedAmong(nil, votes, now) }

// BackedAmong reports whether an elected callee's votes are still a majority of the routers. It counts this router, and each
// voter that has recently answered a heartbeat or probe. electorate is an optional second cluster size, of which they must
// be more than half too. See [Table.Backed].
func (t *Table) BackedAmong(electorate *atomic.Int64, votes []Vote, now time.Time) bool {
	backers := t.Side()
	since := MonotonicNanos(now) - int64(LeaseDuration)
	for _, v := range votes {
		answered := v.Member.LastConfirmed.Load() > since || v.Member.LastLinkCheck.Load() > since
		if answered && v.Member.LinkCount.Load() == v.Links {
			backers.Add(v.Member.Voter())
		}
	}
	return t.isMajorityAmong(electorate, &backers)
}

// VotesStandAmong reports whether an elected callee's votes are still a majority of the routers. It counts this router, and
// each voter that has stayed connected since it voted. electorate is an optional second cluster size, of which they must be
// more than half too.
func (t *Table) VotesStandAmong(electorate *atomic.Int64, votes []Vote) bool {
	voters := t.Side()
	for _, v := range votes {
		if v.Member.Connected.Load() && v.Member.LinkCount.Load() == v.Links {
			voters.Add(v.Member.Voter())
		}
	}
	return t.isMajorityAmong(electorate, &voters)
}

// isMajorityAmong reports whether the routers in side are a majority of the cluster. Under the partition policy Majority
// they must also be more than half of electorate, a number of routers, unless it is nil or 0.
func (t *Table) isMajorityAmong(electorate *atomic.Int64, side *majority.Supporters) bool {
	if !side.IsMajority() {
		return false
	}
	if electorate == nil || t.Quorum.Load() == 0 {
		return true
	}
	size := electorate.Load()
	return size == 0 || side.ExceedsHalfOf(size)
}

// Admits reports whether the local callee of p with the registration sequence number stamp may get a call now. It also
// returns the term in which the callee was elected, or 0 if p has no election. It takes no lock.
func (t *Table) Admits(p *Procedure, stamp uint64, now func() time.Time) (term uint64, ok bool) {
	v := p.Callees()
	if !v.Guarded {
		return 0, true
	}
	election, candidate := v.activeCandidate(stamp)
	if candidate == nil {
		return 0, false
	}
	return t.TermOf(election, candidate, now)
}

// IsActive reports whether [Table.Admits] is true for a local callee of a guarded list, provided that its votes are still a
// majority. It reads no clock and counts no votes.
func (l *CalleeList) IsActive(stamp uint64) bool {
	_, candidate := l.activeCandidate(stamp)
	return candidate != nil
}

// activeCandidate returns the election of the local callee with the given stamp, and its entry there. The entry is nil if the
// callee has left, is paused, or has not been sent its term yet.
func (l *CalleeList) activeCandidate(stamp uint64) (election *CalleeList, candidate *Entry) {
	e := l.FindLocal(stamp)
	if e == nil || e.Left() || e.Standing().Paused {
		return nil, nil
	}
	election, candidate = l.electionEntry(e)
	if candidate == nil || election.Paused(candidate) || candidate.state != nil && candidate.state.awaitsActivationEvent {
		return nil, nil
	}
	return election, candidate
}

// TermOf returns the term of the elected local callee e, or 0 if the procedure has no election. ok is false if e is not
// elected, has not been sent its term yet, or lacks a required majority.
func (t *Table) TermOf(v *CalleeList, e *Entry, now func() time.Time) (term uint64, ok bool) {
	v, e = v.electionEntry(e)
	if e == nil || e.state != nil && e.state.awaitsActivationEvent {
		return 0, false
	}
	if !v.Held {
		return 0, true
	}
	if !e.Standing().Phase.Holds() {
		return 0, false
	}
	return e.state.Term, !v.Exclusive || t.BackedAmong(e.state.voterCount, e.state.votes, now())
}
