package tenure

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file collects the other routers' votes for local sessions. vote.go casts this router's own votes.

const (
	// VoteWait is how long a session that wants to become the active callee waits for all reachable routers to vote, even if
	// it already has enough votes.
	VoteWait = 2 * time.Second
	// voteValidAfterHeartbeat is how long a router's vote stays valid after that router has answered a heartbeat, measured from when the
	// heartbeat was sent. It is unrelated to the lease of a background job.
	voteValidAfterHeartbeat = registry.LeaseDuration
	// VoteTTL is how long a router keeps a disconnected peer's registrations, and so stays bound by its votes for them. It
	// is a quarter longer than the peer relies on these votes (voteValidAfterHeartbeat), to allow for clocks that differ in speed.
	VoteTTL = voteValidAfterHeartbeat * 5 / 4
	// minVoteRetryDelay and maxVoteRetryDelay bound the pause before a router that has refused its vote is asked again.
	minVoteRetryDelay = 5 * time.Millisecond
	maxVoteRetryDelay = 250 * time.Millisecond
)

// ballot holds the routers' votes for making a local session the active callee, in one term and for one set of procedures.
// It is discarded when the term or the procedures change, or the session is neither collecting votes nor active any more.
type ballot struct {
	term  uint64
	scope cbor.ByteString
	// latestTerm is the latest term in which a voter has seen a holder of the claim's StateProcedure.
	latestTerm uint64
	// token is the secret that the session has sent with its last lease request.
	token string

	unanswered []registry.Vote // routers that were asked to vote and have not answered
	granted    []registry.Vote // all votes in favor, even if they do not count toward a majority
	// binding holds the votes that count toward a majority. The callee's registry entry shares the slice, so it is replaced
	// and never modified.
	binding []registry.Vote
	// deferred holds the votes that do not count yet, because they arrived while the elected session had lost its majority.
	// There is at most one per router.
	deferred []deferredVote
	// acks maps a router's stable name to the latest lease change that the router has acknowledged. The stable name keeps a
	// restarted router from being counted twice.
	acks map[string]leaseAck

	// since is when the first vote for this term was requested, or zero. claimedAt is when the session first requested
	// votes: it is kept when the voting restarts with a new term, and is zero while another active callee or a lease blocks
	// the voting.
	since, claimedAt time.Time
	// retryAt is when routers that have refused their vote are asked again. The back-off grows with the time since phaseSince,
	// when the session entered its current election phase.
	retryAt, phaseSince time.Time

	// wasBlocked is true if another active callee or a lease has blocked the voting, so that the proposed term may be outdated.
	wasBlocked bool
	// won is true once the session has collected enough votes to become active. Only CountVotes sets it.
	won bool
	// hadMajority is true once the elected session has had a majority in this term. From then on, it gets no calls and no lease
	// renewals whenever it has no majority.
	hadMajority bool
	// electorate is the number of routers of which the elected session needs a majority: the largest cluster size since the
	// session was last found to have a majority. It is 0 unless hadMajority is set. Call routing reads it without a lock.
	electorate atomic.Int64
	// givesUpAt is when an elected session that has lost its majority stops waiting for its original voters, and seeks a new
	// term. It is set once enough routers are answering to elect the session again. It is reset when the session regains its
	// majority or a vote is counted.
	givesUpAt time.Time
}

func linkTo(peer *registry.Member) registry.Vote {
	return registry.Vote{Member: peer, Links: peer.LinkCount.Load()}
}

// BeginVoting starts a new round of voting to make a local session the active callee of the procedures in scope, and discards its
// earlier votes. It returns the new term. The caller must announce that term and scope to the other routers, with the phase
// Claiming. Terms are based on the clock, so that they still grow after the loss of all routers.
func (l *Ledger) BeginVoting(candidateID CandidateID, scope cbor.ByteString) (term uint64) {
	l.maxTerm = max(l.maxTerm+1, uint64(l.now.UnixMicro()))
	l.ballots[candidateID] = &ballot{term: l.maxTerm, scope: scope, phaseSince: l.now}
	return l.maxTerm
}

// updateBallot is called when a local session's election state changes; before and next are the old and the new state. It
// discards the session's votes if they were cast for another term or other procedures, or the session has stepped down. It
// also creates an empty ballot for a callee that was already active when its election began, since BeginVoting is never
// called for that callee.
func (l *Ledger) updateBallot(candidateID CandidateID, before, next registry.Tenure) {
	b := l.ballots[candidateID]
	hasHeld := before.Phase.Holds() && before.Term == next.Term
	binds := next.Phase.Holds() || (next.Phase == registry.Claiming && !hasHeld)
	switch {
	case b != nil && binds && b.term == next.Term && b.scope == next.Scope:
		if before.Phase != next.Phase {
			b.phaseSince = l.now
		}
	case next.Phase.Holds() && next.Term == 0:
		l.ballots[candidateID] = &ballot{scope: next.Scope, phaseSince: l.now}
	default:
		delete(l.ballots, candidateID)
	}
}

// findLocal returns the published election state of a local session, and the ballot with its votes. The ballot is nil if
// there is none, or if the session has not yet published the ballot's term.
func (l *Ledger) findLocal(candidateID CandidateID) (*tenure, *ballot) {
	t := l.find(candidateID, l.self)
	b := l.ballots[candidateID]
	if t == nil || b == nil || b.term != t.Term {
		return t, nil
	}
	return t, b
}

// Progress says how far a local session has got in collecting the votes to become active.
type Progress uint8

// The results of [Ledger.CountVotes].
const (
	Blocked   Progress = iota // another callee is active or a lease has not ended; Host.Wake signals a change
	Pending                   // votes are missing; call CountVotes again soon
	Restarted                 // voting began again in a new term, which the caller must announce to the other routers
	Won                       // the session has enough votes, and may become active
)

// CountVotes tallies the routers' votes for making a local session the active callee, and requests the missing votes. It returns
// the progress and the term being voted on. If fullWait is true, the result stays Pending for VoteWait even if all reachable
// routers have voted.
func (l *Ledger) CountVotes(candidateID CandidateID, fullWait bool) (Progress, uint64) {
	t, b := l.findLocal(candidateID)
	switch {
	case t == nil || t.Phase != registry.Claiming:
		return Blocked, 0
	case b == nil:
		return Restarted, l.BeginVoting(candidateID, t.Scope)
	}
	progress := l.count(candidateID, t, b, fullWait)
	if progress != Restarted {
		return progress, b.term
	}
	term := l.BeginVoting(candidateID, b.scope)
	l.ballots[candidateID].claimedAt = b.claimedAt
	return Restarted, term
}

func (l *Ledger) count(candidateID CandidateID, t *tenure, b *ballot, fullWait bool) Progress {
	strict := l.needsMajority(candidateID.Election)
	occupied := l.findBlockingScope(t, strict)
	if occupied != nil {
		b.wasBlocked = true
		b.claimedAt = time.Time{}
		occupied.WakeOnChange(candidateID)
		return Blocked
	}
	ended := b.term <= l.endedTerm
	if b.wasBlocked || ended || b.term < l.largestTerms[candidateID.Election] {
		return Restarted
	}
	if b.since.IsZero() {
		b.since = l.now
	}
	if b.claimedAt.IsZero() {
		b.claimedAt = l.now
	}
	granted := l.vote(t, strict)
	missing := l.requestVotes(candidateID, t, b)
	switch {
	case (missing || !granted || fullWait) && l.now.Sub(b.claimedAt) < VoteWait:
		return Pending
	case strict && (!granted || !l.hasMajority(candidateID.Election, b)):
		return Pending
	// Restart the voting if it began too long ago. A router may have restarted since it voted, and forgotten a later
	// election term.
	case strict && l.now.Sub(b.since) >= VoteTTL:
		return Restarted
	}
	b.won = true
	b.hadMajority = strict
	l.updateElectorate(b)
	b.since = time.Time{}
	b.claimedAt = time.Time{}
	return Won
}

// findBlockingScope returns a set of procedures that keeps the given candidate from being elected, or nil. Such a set
// overlaps the candidate's procedures, and still has an active callee or a lease. The candidate's own older term or lease
// blocks too: once the session has written with the new term, fencing rejects its writes with the old term.
func (l *Ledger) findBlockingScope(claim *tenure, strict bool) *ScopeState {
	holds := func(r Record) bool { return r.Phase.Holds() && r.IsRelevant(strict) }
	for _, t := range l.overlapsOf(claim.scopeState) {
		if t.AnyRecord(holds) || t.lease != nil {
			return t
		}
	}
	return nil
}

// hasMajority reports whether this router and the valid votes in b are a majority of the routers. It is false while this
// router, after a restart, may have forgotten a lease or an earlier vote of its own.
func (l *Ledger) hasMajority(election Key, b *ballot) bool {
	others := l.table.EmptySide()
	for _, v := range b.binding {
		others.Add(v.Member.Voter())
	}
	knowsLeases := others.IsMajority() || !l.mayHaveForgottenLease(election)
	return knowsLeases && !l.mayHaveVoted() && l.hasValidMajority(b)
}

func (l *Ledger) hasValidMajority(b *ballot) bool {
	return l.table.BackedAmong(&b.electorate, b.binding, l.now)
}

// requestVotes asks the reachable routers for the votes that b lacks. It reports whether any of them has not granted its
// vote yet.
func (l *Ledger) requestVotes(candidateID CandidateID, t *tenure, b *ballot) (missing bool) {
	strict := l.needsMajority(candidateID.Election)
	for _, peer := range l.host.Peers() {
		link := linkTo(peer)
		granted := slices.Contains(b.granted, link)
		if !peer.Up.Load() || (granted && (!strict || slices.Contains(b.binding, link))) {
			continue
		}
		missing = missing || !granted
		switch {
		case slices.Contains(b.unanswered, link):
		case l.now.Before(b.retryAt):
			l.host.WakeAt(candidateID, b.retryAt)
		default:
			b.unanswered = append(b.unanswered, link)
			l.host.Send(peer, &VoteRequest{Election: candidateID.Election, Stamp: t.RegistrationSeq, Term: b.term})
		}
	}
	return missing
}

// OnVote records another router's vote. It returns the local session that the vote is for, or the zero value if the vote is
// outdated. backs is true if that session is already the active callee and the vote now counts toward its majority.
func (l *Ledger) OnVote(from *registry.Member, v *Vote) (candidateID CandidateID, backs bool) {
	l.endedTerm = max(l.endedTerm, v.Ended)
	l.maxTerm = max(l.maxTerm, v.Ended)
	t := l.findRequested(l.self, &v.Request)
	if t == nil {
		return CandidateID{}, false
	}
	candidateID = CandidateID{v.Request.Election, t.Session}
	_, b := l.findLocal(candidateID)
	if b == nil {
		return CandidateID{}, false
	}
	b.unanswered = slices.DeleteFunc(b.unanswered, func(link registry.Vote) bool { return link.Member == from })
	if v.Granted {
		b.granted = withVote(b.granted, from)
	}
	strict := l.needsMajority(candidateID.Election)
	if !v.Granted || (strict && (!v.Binding || l.deferVote(b, from))) {
		b.retryAt = l.now.Add(min(max(l.now.Sub(b.phaseSince)/8, minVoteRetryDelay), maxVoteRetryDelay))
		return candidateID, false
	}
	if !strict {
		return candidateID, false
	}
	b.binding = withVote(b.binding, from)
	b.givesUpAt = time.Time{}
	return candidateID, t.Phase.Holds()
}

// withVote returns a copy of votes with a new vote of the given router. It omits earlier votes of that router, even from
// before its restart, and the votes of routers that were removed from the cluster.
func withVote(votes []registry.Vote, from *registry.Member) []registry.Vote {
	lapsed := func(v registry.Vote) bool { return v.Member.Replica == from.Replica || v.Member.Dropped.Load() }
	return append(slices.DeleteFunc(slices.Clone(votes), lapsed), linkTo(from))
}

// mayServe reports whether the ballot's session may get calls: it has won the vote, or needs none because it has no term. b
// may be nil.
func (b *ballot) mayServe() bool { return b != nil && (b.won || b.term == 0) }

// Votes returns the votes that count toward a local session's majority, or nil if the session has not won its election.
// Before each call, the router checks that these votes are still a majority. The result must not be modified.
func (l *Ledger) Votes(candidateID CandidateID) []registry.Vote {
	b := l.ballots[candidateID]
	if !b.mayServe() {
		return nil
	}
	return b.binding
}

// KeepsMajority reports whether a local session that was elected as the active callee keeps its term, and asks newly
// connected routers to vote for it. If the routers that voted for it are merely slow to respond, it keeps its term while it
// waits for them. If the election has only just begun to need a majority, the session has VoteWait to collect one.
func (l *Ledger) KeepsMajority(candidateID CandidateID) bool {
	t, b := l.findLocal(candidateID)
	switch {
	case !b.mayServe():
		return false
	case !l.needsMajority(candidateID.Election):
		b.hadMajority = false
		l.updateElectorate(b)
		b.since = time.Time{}
		return true
	case l.hasValidMajority(b):
		b.hadMajority = true
		l.updateElectorate(b)
		b.givesUpAt = time.Time{}
	case b.hadMajority:
		if !l.awaitsVoters(candidateID, b) {
			return false
		}
	case b.since.IsZero():
		b.since = l.now
	}
	l.requestVotes(candidateID, t, b)
	if b.hadMajority {
		return true
	}
	l.host.WakeAt(candidateID, b.since.Add(VoteWait))
	return l.now.Sub(b.since) < VoteWait
}
