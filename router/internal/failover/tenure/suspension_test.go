package tenure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// suspendedFixture returns a holder whose voters have kept their links, and have not answered for a minute.
func suspendedFixture(t *testing.T) *fixture {
	b := newFixture(t)
	expect(t, "a standby is suspended", b.Suspended(localCandidate), false)
	b.win()
	b.advanceWithHeartbeats(time.Minute)
	b.sent = nil
	return b
}

// advanceWithHeartbeats advances the clock by d, and then lets only the given peers confirm a heartbeat.
func (b *fixture) advanceWithHeartbeats(d time.Duration, peers ...*registry.Member) {
	b.SetTime(b.now.Add(d))
	for _, peer := range peers {
		peer.LastConfirmed.Store(registry.MonotonicNanos(b.now))
	}
}

func TestActiveInstanceKeepsItsTermButGetsNoCallsWhileItsVotersHeartbeatsAreLate(t *testing.T) {
	b := suspendedFixture(t)
	expect(t, "the holder keeps its term", b.KeepsMajority(localCandidate), true)
	expect(t, "the holder is suspended", b.Suspended(localCandidate), true)
	expect(t, "the holder gets calls", b.table.Backed(b.Votes(localCandidate), b.now), false)
	expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
	expect(t, "requests and timers", len(b.sent)+len(b.wakesAt), 0)

	b.advanceWithHeartbeats(time.Minute, b.r1)
	expect(t, "the holder is still suspended", b.Suspended(localCandidate), false)
	expect(t, "the holder gets calls again", b.table.Backed(b.Votes(localCandidate), b.now), true)
	expect(t, "the holder may renew again", b.MayRenew(localCandidate), true)
}

func TestActiveInstanceLosesItsTermWhenAllRoutersThatVotedForItDisconnect(t *testing.T) {
	b := suspendedFixture(t)
	linkDown(b.r1)
	expect(t, "the holder keeps its term with one voter", b.KeepsMajority(localCandidate), true)
	linkDown(b.r2)
	expect(t, "the holder keeps its term without voters", b.KeepsMajority(localCandidate), false)
	expect(t, "the holder is suspended", b.Suspended(localCandidate), false)
}

func TestActiveInstanceWhoseVotersMissHeartbeatsGivesUpItsTermIfItCouldWinANewElection(t *testing.T) {
	b := suspendedFixture(t)
	linkUp(b.r2, b.now)
	b.KeepsMajority(localCandidate)
	expect(t, "vote requests sent", len(takeSent[*VoteRequest](b)), 1)
	expect(t, "the new vote backs the holder", b.receiveVote(b.r2, true, true), false)
	b.KeepsMajority(localCandidate)
	expect(t, "the end of the wait", b.wakesAt[0], b.now.Add(lateVoterWait))

	b.advanceWithHeartbeats(time.Second, b.r1) // each heartbeat that the original voter confirms restarts the wait
	b.KeepsMajority(localCandidate)
	b.advanceWithHeartbeats(time.Minute, b.r2)
	expect(t, "the holder keeps its term in the next suspension", b.KeepsMajority(localCandidate), true)
	b.advanceWithHeartbeats(lateVoterWait-1, b.r2)
	expect(t, "the holder still keeps its term", b.KeepsMajority(localCandidate), true)
	b.advanceWithHeartbeats(1, b.r2)
	expect(t, "the holder keeps its term for too long", b.KeepsMajority(localCandidate), false)
}

// A late heartbeat confirmation makes a deferred vote count. Routers that share a processor never answer within
// voteValidAfterHeartbeat, so at no moment does their holder have fresh confirmations.
func TestReconnectedRoutersVoteCountsOnceAHeartbeatProvesTheActiveInstanceKeptItsMajority(t *testing.T) {
	for _, relinks := range []bool{false, true} {
		b := suspendedFixture(t)
		linkUp(b.r2, b.now)
		expect(t, "the vote counts at once", b.receiveVote(b.r2, true, true), false)
		votedAt := b.now
		b.advanceWithHeartbeats(2*time.Second, b.r2)
		expect(t, "the vote counts when it is repeated", b.receiveVote(b.r2, true, true), false)
		added := newMember(3, 1)
		linkUp(added, b.now)
		b.r1.LastConfirmed.Store(registry.MonotonicNanos(votedAt))
		expect(t, "a vote after the confirmed heartbeat counts", b.receiveVote(added, true, true), false)
		if relinks {
			linkUp(b.r2, b.now)
		}
		expect(t, "the vote counts after the answer", b.receiveVote(b.r2, true, true), !relinks)
	}
}

// A suspended holder keeps requesting votes, so the ledger must store a repeated vote only once.
func TestRepeatedVoteIsStoredOnlyOnceWhileTheActiveInstancesOtherVotersMissHeartbeats(t *testing.T) {
	b := suspendedFixture(t)
	for range 3 {
		linkUp(b.r2, b.now)
		b.receiveVote(b.r2, true, true)
		b.receiveVote(b.r2, true, true)
	}
	expect(t, "deferred votes", len(b.ballots[localCandidate].deferred), 1)
}
