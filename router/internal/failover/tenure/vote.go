package tenure

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// OnVoteRequest answers another router's request to elect one of its sessions as the active callee. Before the answer, it
// tells that router of the background jobs' leases that cover any of the same procedures.
func (l *Ledger) OnVoteRequest(from *registry.Member, r *VoteRequest) {
	answer := &Vote{Request: *r, Ended: l.endedTerm}
	t := l.findRequested(from, r)
	if t != nil {
		answer.Granted = l.vote(t, l.needsMajority(r.Election))
		// A router that has just restarted may not know of a valid lease, so its vote must not count toward a majority. The
		// exception is a session t that is already active: no other session can have got a lease while t kept its majority.
		knowsLeases := t.Phase.Holds() || !l.mayHaveForgottenLease(r.Election)
		// Decide whether the vote counts toward a majority regardless of this router's own partitionPolicy, since an edit of
		// that setting may have reached only the requesting router.
		answer.Binding = l.host.Exclusive(r.Election) && !l.hasRival(t, true) && !l.mayHaveVoted() && knowsLeases
		for _, overlap := range l.overlapsOf(t.scopeState) {
			l.forwardLease(from, overlap)
			answer.Ended = max(answer.Ended, overlap.handedOverTerm())
		}
	}
	if t != nil && t.Phase == registry.Claiming && t.StateProcedure != (Key{}) {
		l.host.Send(from, &LatestTerm{CandidateID{r.Election, t.Session}, t.Term, l.latestTermOf(r.Election, t.StateProcedure)})
	}
	l.host.Send(from, answer)
}

// findRequested returns the election state of the session for which the given router requests a vote in r, or nil.
func (l *Ledger) findRequested(at *registry.Member, r *VoteRequest) *tenure {
	for _, state := range l.scopes.byElection[r.Election] {
		for _, t := range state.tenures {
			if t.Member.ID == at.ID && t.RegistrationSeq == r.Stamp && t.Term == r.Term {
				return t
			}
		}
	}
	return nil
}

// vote casts this router's vote for making t's session the active callee, unless another session competes with it (see
// hasRival). It reports whether it voted. Sessions at unreachable routers compete only if strict is true.
func (l *Ledger) vote(t *tenure, strict bool) bool {
	if l.hasRival(t, strict) {
		return false
	}
	t.voted = true
	return true
}

// hasRival reports whether another session competes with subject: it is the active callee of some of the same procedures, or
// is collecting votes for them and already has this router's vote.
//
// A callee with term 0 was chosen by the invocation policy before its procedure had an election, and is only finishing its
// calls from that time. So it is no rival of another active callee. If subject is such a callee, it has a rival only if
// another session was elected first, as on the other side of a network partition.
func (l *Ledger) hasRival(subject *tenure, strict bool) bool {
	if subject.Term == 0 {
		return subject.HadElectedRival
	}
	isRival := func(t *tenure) bool {
		switch {
		case t.Session == subject.Session || !t.IsRelevant(strict):
			return false
		case t.Phase.Holds():
			return t.Term != 0 || subject.Phase == registry.Claiming
		}
		return t.Phase == registry.Claiming && t.voted
	}
	return slices.ContainsFunc(l.overlapsOf(subject.scopeState), func(t *ScopeState) bool {
		return slices.ContainsFunc(t.tenures, isRival)
	})
}

// HasRival reports whether this router would refuse to vote for a local session, because another session is active for some
// of the same procedures or already has this router's vote for them.
func (l *Ledger) HasRival(candidateID CandidateID) bool {
	t := l.find(candidateID, l.self)
	return t != nil && l.hasRival(t, l.needsMajority(candidateID.Election))
}

// mayHaveVoted reports whether this router started so recently that a vote from before its restart may still be valid.
func (l *Ledger) mayHaveVoted() bool {
	return l.now.Sub(l.started) < VoteTTL && !l.host.FoundedCluster()
}

// handedOverTerm returns the largest election term among the sessions that have stepped down as the active callee of s's
// procedures and wait for a successor. It returns 0 if there is none.
func (s *ScopeState) handedOverTerm() (term uint64) {
	for _, other := range s.tenures {
		if other.Phase == registry.HandedOver {
			term = max(term, other.Term)
		}
	}
	return term
}
