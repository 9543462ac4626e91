package tenure

import (
	"testing"
	"time"
)

func (b *fixture) resize(routers int64) {
	b.table.Quorum.Store(routers)
	b.UpdateElectorates()
}

func (b *fixture) getsCalls() bool {
	return b.table.BackedAmong(b.Electorate(localCandidate), b.Votes(localCandidate), b.now)
}

// Shrinking the cluster does not end the suspension of a holder. Even a step from two routers to one is unsafe: the other router may
// have elected a successor together with an added router.
func TestScalingRoutersDownDoesNotResumeCallsToAnInstanceWhoseVotersMissHeartbeats(t *testing.T) {
	for _, routers := range []int64{2, 3, 5} {
		b := newFixture(t)
		b.resize(routers)
		b.win()
		b.advanceWithHeartbeats(time.Minute)
		b.table.Quorum.Store(1)
		expect(t, "the holder gets calls before the ledger's step", b.getsCalls(), false)
		b.UpdateElectorates()
		expect(t, "the holder waits for its voters", b.KeepsMajority(localCandidate), true)
		expect(t, "the holder gets calls", b.getsCalls(), false)
		expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
		linkUp(b.r1, b.now)
		expect(t, "a new vote backs the holder", b.receiveVote(b.r1, true, true), false)
		linkDown(b.r2)
		expect(t, "the holder is suspended without voters", b.Suspended(localCandidate), false)
		expect(t, "the holder keeps its term without voters", b.KeepsMajority(localCandidate), false)
	}
}

func TestActiveInstanceWithAMajorityKeepsItsTermWhileTheClusterShrinks(t *testing.T) {
	b := newFixture(t)
	b.win()
	linkDown(b.r2)
	b.resize(2)
	b.resize(1)
	linkDown(b.r1)
	b.advance(time.Minute)
	expect(t, "the holder keeps its term", b.KeepsMajority(localCandidate), true)
	expect(t, "the holder gets calls", b.getsCalls(), true)
}

func TestFewerVotesAreRequiredAfterAScaleDownOnceAMajorityOfTheOldRoutersResponds(t *testing.T) {
	b := suspendedFixture(t)
	b.resize(1)
	b.advanceWithHeartbeats(time.Second, b.r1)
	b.KeepsMajority(localCandidate)
	b.advanceWithHeartbeats(time.Minute)
	expect(t, "the holder gets calls alone", b.getsCalls(), true)
}

func TestActiveInstanceNeedsMoreVotesIfRoutersWereAddedWhileItsVotersMissedHeartbeats(t *testing.T) {
	b := suspendedFixture(t)
	b.resize(5)
	b.resize(3)
	b.advanceWithHeartbeats(time.Second, b.r1)
	expect(t, "the holder gets calls with two of five", b.getsCalls(), false)
	b.advance(time.Second)
	expect(t, "the holder gets calls with three of five", b.getsCalls(), true)
}

func TestVoteOfARouterWhoseOrdinalIsBeyondTheClusterSizeDoesNotCount(t *testing.T) {
	b := suspendedFixture(t)
	b.r2.MinSize.Store(4)
	b.resize(3)
	b.advanceWithHeartbeats(time.Second, b.r2)
	expect(t, "the holder gets calls with the uncounted router", b.getsCalls(), false)
	b.advanceWithHeartbeats(time.Second, b.r1)
	expect(t, "the holder gets calls with two of three", b.getsCalls(), true)
}

// The electorate grows to the largest cluster size that a voter has announced. Here the holder's router has missed both edits, and
// reads the announcements of its voter only afterwards.
func TestMoreVotesAreRequiredOnceAVotingRouterReportsThatTheClusterWasScaledUp(t *testing.T) {
	b := suspendedFixture(t)
	for _, size := range []int64{4, 5, 4, 3} {
		b.UpdateElectorates()
		b.r1.Size.Store(size)
	}
	b.advanceWithHeartbeats(time.Second, b.r1)
	expect(t, "the holder gets calls with two of five", b.getsCalls(), false)
}

// The cluster size of a removed voter does not enlarge the electorate. Here the cluster has shrunk from five routers, and r2 was
// removed last.
func TestRouterCountReportedByARemovedRouterDoesNotRaiseTheRequiredMajority(t *testing.T) {
	b := newFixture(t)
	b.win()
	b.r2.Size.Store(5)
	linkDown(b.r2)
	b.resize(2)
	b.advanceWithHeartbeats(time.Second)
	b.UpdateElectorates()
	expect(t, "the holder waits for its voter", b.KeepsMajority(localCandidate), true)
	b.advanceWithHeartbeats(time.Second, b.r1)
	expect(t, "the holder gets calls", b.getsCalls(), true)
}

// The cluster size of a voter is ignored once its vote has lapsed. The vote of r2 has lapsed with its first link, although r2 is
// connected again.
func TestRouterCountReportedByARouterWhoseVoteHasLapsedDoesNotRaiseTheRequiredMajority(t *testing.T) {
	b := newFixture(t)
	b.win()
	b.r2.Size.Store(5)
	linkUp(b.r2, b.now)
	b.advanceWithHeartbeats(time.Minute)
	b.UpdateElectorates()
	b.advanceWithHeartbeats(time.Second, b.r1)
	expect(t, "the holder gets calls with two of three", b.getsCalls(), true)
}

// A holder keeps its term if the cluster size of its voter counts the holder's router. That router is the third one, and still has the
// size two.
func TestActiveInstanceOnANewRouterKeepsItsTermIfOnlyAnotherRouterKnowsOfTheScaleUp(t *testing.T) {
	b := newFixture(t)
	b.table.MinSize.Store(3)
	b.resize(2)
	b.win()
	b.r1.Size.Store(3)
	linkDown(b.r2)
	b.advanceWithHeartbeats(time.Second, b.r1)
	for range 3 {
		b.UpdateElectorates()
		expect(t, "the holder keeps its term", b.KeepsMajority(localCandidate), true)
		expect(t, "the holder gets calls", b.getsCalls(), true)
	}
}

func TestElectionNeedsAMajorityOnlyForAnExclusiveServiceWithPartitionPolicyMajority(t *testing.T) {
	b := suspendedFixture(t)
	b.table.Quorum.Store(0)
	expect(t, "the holder gets calls without Majority", b.getsCalls(), true)
	b.resize(3)
	b.exclusive = false
	b.KeepsMajority(localCandidate)
	expect(t, "the electorate without exclusive", b.Electorate(localCandidate).Load(), 0)
}
