package tenure

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file lets an elected session that briefly loses its majority keep its term: rule 6 of the package comment.

// lateVoterWait is how long an active callee keeps its term while too few of the routers that elected it answer heartbeats.
// It applies if the routers that do answer could elect the callee in a new term. A router that is only short of CPU answers
// within that time, or is disconnected.
const lateVoterWait = 6 * time.Second

// deferredVote is a vote that does not count toward a majority yet, because it arrived while the elected session had lost
// its majority.
type deferredVote struct {
	registry.Vote
	// at is when this vote first arrived over the current link to the voter. A repeated vote keeps that time.
	at time.Time
}

// isSuspended reports whether the elected session with the votes b has had a majority and lacks one now. Another session may
// have been elected meanwhile.
func (l *Ledger) isSuspended(b *ballot) bool { return b.hadMajority && !l.hasValidMajority(b) }

// Suspended reports whether an elected local session has lost its majority, and is waiting for voters that are still
// connected to answer a heartbeat again. Their answers arrive concurrently, so between two calls of SetTime the result can
// change from true to false, but not the reverse.
func (l *Ledger) Suspended(candidateID CandidateID) bool {
	_, b := l.findElected(candidateID)
	return b != nil && l.isSuspended(b) && l.table.VotesStandAmong(&b.electorate, b.binding)
}

// deferVote reports whether the given router's vote for an already elected session must not count yet, and if so adds it to
// b.deferred. That applies if the session had lost its majority when the vote arrived, because a newly connected voter may
// have helped to elect another session meanwhile. Vote requests are repeated, so the vote is evaluated again later.
func (l *Ledger) deferVote(b *ballot, from *registry.Member) bool {
	vote := deferredVote{Vote: linkTo(from), at: l.now}
	for _, earlier := range b.deferred {
		if earlier.Vote == vote.Vote {
			vote = earlier
		}
	}
	b.deferred = slices.DeleteFunc(b.deferred, func(v deferredVote) bool { return v.Member.Replica == from.Replica })
	if !b.hadMajority || l.table.BackedAmong(&b.electorate, b.binding, vote.at) {
		return false
	}
	b.deferred = append(b.deferred, vote)
	return true
}

// awaitsVoters reports whether an elected session that has lost its majority keeps its term and waits for the routers that
// voted for it. Such a router may stay connected and never answer again, so the wait is bounded if the routers that do
// answer could elect the session in a new term.
func (l *Ledger) awaitsVoters(candidateID CandidateID, b *ballot) bool {
	if !l.table.VotesStandAmong(&b.electorate, b.binding) {
		return false
	}
	if b.givesUpAt.IsZero() {
		// Check the majority again, because a router's answer to a heartbeat may have arrived since the caller checked.
		if !l.table.Backed(b.granted, l.now) || l.hasValidMajority(b) {
			return true
		}
		b.givesUpAt = l.now.Add(lateVoterWait)
	}
	l.host.WakeAt(candidateID, b.givesUpAt)
	return l.now.Before(b.givesUpAt)
}
