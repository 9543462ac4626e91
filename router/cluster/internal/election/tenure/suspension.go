package tenure

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// This file has rule 6 of the package comment.

// lateVoterWait is how long a suspended holder waits for its voters although other routers could back a new term. A router
// that is only short of CPU answers within that time, or loses its links.
const lateVoterWait = 6 * time.Second

// deferredVote is a binding vote that has arrived during a suspension.
type deferredVote struct {
	registry.Vote
	// at is when this vote first arrived over the current link to the voter. A repeated vote keeps that time.
	at time.Time
}

// isSuspended reports whether a holder has had a majority and is not backed by one now. It may have been replaced.
func (l *Ledger) isSuspended(b *ballot) bool { return b.backed && !l.isBacked(b) }

// Suspended reports whether a holder of this router waits for its voters to back it again. Their answers arrive
// concurrently, so within a step the result can change from true to false, but not the reverse.
func (l *Ledger) Suspended(seat Seat) bool {
	_, b := l.holder(seat)
	return b != nil && l.isSuspended(b) && l.table.VotesStandAmong(&b.electorate, b.binding)
}

// defers reports whether a binding vote must not count yet, and notes it if so. A router that votes on a new link may have
// backed another tenure before. The holder keeps asking that router, so the vote is judged again.
func (l *Ledger) defers(b *ballot, from *registry.Member) bool {
	vote := deferredVote{Vote: linkTo(from), at: l.now}
	for _, earlier := range b.deferred {
		if earlier.Vote == vote.Vote {
			vote = earlier
		}
	}
	b.deferred = slices.DeleteFunc(b.deferred, func(v deferredVote) bool { return v.Member.Replica == from.Replica })
	if !b.backed || l.table.BackedAmong(&b.electorate, b.binding, vote.at) || l.table.Flaw.Is(flaw.VoteWhileSuspended) {
		return false
	}
	b.deferred = append(b.deferred, vote)
	return true
}

// awaitsVoters reports whether a suspended holder keeps its term. A voter may keep its link and never answer again, so the
// wait is bounded if the routers that do answer could back a new term.
func (l *Ledger) awaitsVoters(seat Seat, b *ballot) bool {
	if !l.table.VotesStandAmong(&b.electorate, b.binding) || l.table.Flaw.Is(flaw.NoSuspension) {
		return false
	}
	if b.givesUpAt.IsZero() {
		// The second condition excludes an answer of a voter that has arrived during this step.
		if !l.table.Backed(b.granted, l.now) || l.isBacked(b) {
			return true
		}
		b.givesUpAt = l.now.Add(lateVoterWait)
	}
	l.host.WakeAt(seat, b.givesUpAt)
	return l.now.Before(b.givesUpAt)
}
