package tenure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// suspendedFixture returns a holder whose voters have kept their links, and have not answered for a minute.
func suspendedFixture(t *testing.T) *fixture {
	b := newFixture(t)
	expect(t, "a standby is suspended", b.Suspended(ours), false)
	b.win()
	b.passWith(time.Minute)
	b.sent = nil
	return b
}

// passWith advances the clock by d, and then lets only the given peers confirm a heartbeat.
func (b *fixture) passWith(d time.Duration, peers ...*registry.Member) {
	b.SetTime(b.now.Add(d))
	for _, peer := range peers {
		peer.LastConfirmed.Store(registry.MonotonicNanos(b.now))
	}
}

func TestActiveInstanceIsSuspendedWhileItsVotersHeartbeatsAreLate(t *testing.T) {
	b := suspendedFixture(t)
	expect(t, "the holder keeps its term", b.KeepsMajority(ours), true)
	expect(t, "the holder is suspended", b.Suspended(ours), true)
	expect(t, "the holder gets calls", b.table.Backed(b.Votes(ours), b.now), false)
	expect(t, "the holder may renew", b.MayRenew(ours), false)
	expect(t, "requests and timers", len(b.sent)+len(b.wakesAt), 0)

	b.passWith(time.Minute, b.r1)
	expect(t, "the holder is still suspended", b.Suspended(ours), false)
	expect(t, "the holder gets calls again", b.table.Backed(b.Votes(ours), b.now), true)
	expect(t, "the holder may renew again", b.MayRenew(ours), true)
}

func TestSuspendedInstanceLosesItsTermWhenTheLinksToItsVotersBreak(t *testing.T) {
	b := suspendedFixture(t)
	linkDown(b.r1)
	expect(t, "the holder keeps its term with one voter", b.KeepsMajority(ours), true)
	linkDown(b.r2)
	expect(t, "the holder keeps its term without voters", b.KeepsMajority(ours), false)
	expect(t, "the holder is suspended", b.Suspended(ours), false)
}

func TestSuspendedInstanceGivesUpItsTermIfANewTermWouldGetAMajority(t *testing.T) {
	b := suspendedFixture(t)
	linkUp(b.r2, b.now)
	b.KeepsMajority(ours)
	expect(t, "vote requests sent", len(take[*VoteRequest](b)), 1)
	expect(t, "the new vote backs the holder", b.answer(b.r2, true, true), false)
	b.KeepsMajority(ours)
	expect(t, "the end of the wait", b.wakesAt[0], b.now.Add(lateVoterWait))

	b.passWith(time.Second, b.r1) // each heartbeat that the original voter confirms restarts the wait
	b.KeepsMajority(ours)
	b.passWith(time.Minute, b.r2)
	expect(t, "the holder keeps its term in the next suspension", b.KeepsMajority(ours), true)
	b.passWith(lateVoterWait-1, b.r2)
	expect(t, "the holder still keeps its term", b.KeepsMajority(ours), true)
	b.passWith(1, b.r2)
	expect(t, "the holder keeps its term for too long", b.KeepsMajority(ours), false)
}

// A late heartbeat confirmation makes a deferred vote count. Routers that share a processor never answer within
// voteValidAfterHeartbeat, so at no moment does their holder have fresh confirmations.
func TestDeferredVoteCountsOnceALateHeartbeatIsConfirmed(t *testing.T) {
	for _, relinks := range []bool{false, true} {
		b := suspendedFixture(t)
		linkUp(b.r2, b.now)
		expect(t, "the vote counts at once", b.answer(b.r2, true, true), false)
		votedAt := b.now
		b.passWith(2*time.Second, b.r2)
		expect(t, "the vote counts when it is repeated", b.answer(b.r2, true, true), false)
		added := newMember(3, 1)
		linkUp(added, b.now)
		b.r1.LastConfirmed.Store(registry.MonotonicNanos(votedAt))
		expect(t, "a vote after the confirmed heartbeat counts", b.answer(added, true, true), false)
		if relinks {
			linkUp(b.r2, b.now)
		}
		expect(t, "the vote counts after the answer", b.answer(b.r2, true, true), !relinks)
	}
}

// A suspended holder keeps requesting votes, so the ledger must store a repeated vote only once.
func TestRepeatedVoteForASuspendedInstanceIsStoredOnlyOnce(t *testing.T) {
	b := suspendedFixture(t)
	for range 3 {
		linkUp(b.r2, b.now)
		b.answer(b.r2, true, true)
		b.answer(b.r2, true, true)
	}
	expect(t, "deferred votes", len(b.ballots[ours].deferred), 1)
}
