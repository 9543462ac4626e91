package tenure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestRouterVotesForOnlyOneOfTheInstancesThatCompeteForTheSameProcedures(t *testing.T) {
	const claiming, active, handedOver = registry.Claiming, registry.Active, registry.HandedOver
	for name, c := range map[string]struct {
		// other is the phase of a tenure that the router already knows, and asks is the phase of the candidate that requests the vote.
		other, asks                              registry.Phase
		voted, noTerm, sameSession, apart, rival bool
	}{
		"refuses a candidate while another instance is active":                      {other: active, asks: claiming, rival: true},
		"refuses an active instance while another instance is active":               {other: active, asks: active, rival: true},
		"votes for a candidate if the active instance has other procedures":         {other: active, asks: claiming, apart: true},
		"votes for a candidate if the active instance is the same session":          {other: active, asks: claiming, sameSession: true},
		"refuses a candidate while an unelected instance is active":                 {other: active, asks: claiming, noTerm: true, rival: true},
		"votes for an elected instance although an unelected one is active":         {other: active, asks: active, noTerm: true},
		"votes for a candidate if it has not voted for the other candidate":         {other: claiming, asks: claiming},
		"refuses a candidate after voting for another candidate":                    {other: claiming, asks: claiming, voted: true, rival: true},
		"votes for a candidate once the instance it voted for has handed over":      {other: handedOver, asks: claiming, voted: true},
		"votes for a candidate once an instance it never voted for has handed over": {other: handedOver, asks: claiming},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			other, scope, term := CandidateID{serviceTwo, thirdCandidate.Session}, scopePrefix, uint64(1)
			if c.sameSession {
				other.Session = peerCandidate.Session
			}
			if c.apart {
				scope = scopeB
			}
			if c.noTerm {
				term = 0
			}
			b.observeRecordWithScope(other, b.r2, c.other, term, scope)
			if c.voted {
				b.requestVote(other, b.r2, term)
			}
			b.observeRecord(peerCandidate, b.r1, c.asks, 2)
			vote := b.requestVote(peerCandidate, b.r1, 2)
			expect(t, "the vote is granted", vote.Granted, !c.rival)
			expect(t, "the vote is binding", vote.Binding, !c.rival)
		})
	}
}

func TestRouterMayVoteForASecondCandidateOnceTheFirstHasAbandonedTheTermItAskedFor(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(thirdCandidate, b.r2, registry.Claiming, 1)
	b.requestVote(thirdCandidate, b.r2, 1)
	b.observeRecord(thirdCandidate, b.r2, registry.Claiming, 2)
	b.observeRecord(peerCandidate, b.r1, registry.Claiming, 3)
	vote := b.requestVote(peerCandidate, b.r1, 3)
	expect(t, "the vote is granted", vote.Granted, true)
	expect(t, "the ended term", vote.Ended, 1)
}

func TestVoteRequestIsRefusedIfItHasTheWrongTermOrSessionOrComesFromTheWrongRouter(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(peerCandidate, b.r1, registry.Claiming, 2)
	expect(t, "the vote is granted for another term", b.requestVote(peerCandidate, b.r1, 1).Granted, false)
	expect(t, "the vote is granted for another stamp", b.requestVote(thirdCandidate, b.r1, 2).Granted, false)
	expect(t, "the vote is granted to another router", b.requestVote(peerCandidate, b.r2, 2).Granted, false)
}

func TestVoterTellsTheCandidateWhichTermLastEndedInAHandover(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(thirdCandidate, b.r2, registry.HandedOver, 5)
	b.observeRecord(peerCandidate, b.r1, registry.Claiming, 9)
	expect(t, "the ended term", b.requestVote(peerCandidate, b.r1, 9).Ended, 5)
}

func TestRouterRefusesToVoteForAnUnelectedActiveInstanceOnceAnElectedOneHasReplacedIt(t *testing.T) {
	for _, follows := range []bool{false, true} {
		b := newFixture(t)
		b.observeRecord(thirdCandidate, b.r2, registry.Active, 5)
		record := recordOf(peerCandidate, b.r1, registry.Active, 0, scopeA)
		record.HadElectedRival = follows
		b.Observe(peerCandidate.Election, record)
		expect(t, "the vote is granted", b.requestVote(peerCandidate, b.r1, 0).Granted, !follows)
	}
}

func TestVoteOfARouterWithoutPartitionPolicyMajorityCanStillCountTowardAMajority(t *testing.T) {
	b := newFixture(t)
	b.table.Quorum.Store(0)
	b.observeRecord(peerCandidate, b.r1, registry.Claiming, 2)
	expect(t, "the vote is binding", b.requestVote(peerCandidate, b.r1, 2).Binding, true)

	b.observeRecord(thirdCandidate, b.r2, registry.Active, 1)
	linkDown(b.r2)
	vote := b.requestVote(peerCandidate, b.r1, 2)
	expect(t, "the vote is granted beside a holder out of reach", vote.Granted, true)
	expect(t, "the vote is binding beside that holder", vote.Binding, false)

	b.observeRecord(thirdCandidate, b.r2, registry.Standby, 0)
	b.exclusive = false
	expect(t, "the vote is binding without exclusive", b.requestVote(peerCandidate, b.r1, 2).Binding, false)
}

func TestVoteOfARestartedRouterCountsTowardAMajorityOnlyAfterADelay(t *testing.T) {
	for _, c := range []struct {
		phase    registry.Phase
		hadLists bool
		wait     time.Duration
	}{{registry.Claiming, false, honoredLease}, {registry.Claiming, true, VoteTTL}, {registry.Active, false, VoteTTL}} {
		b := justStartedFixture(t)
		b.hasAllLists = c.hadLists
		b.NoteRegistrationsReceived()
		b.hasAllLists = false
		b.observeRecord(peerCandidate, b.r1, c.phase, 2)
		b.advance(c.wait - 1)
		expect(t, "the vote is binding too early", b.requestVote(peerCandidate, b.r1, 2).Binding, false)
		b.advance(1)
		expect(t, "the vote is binding", b.requestVote(peerCandidate, b.r1, 2).Binding, true)
	}
}

func TestCandidateDoesNotWinWithExactlyHalfOfTheVotes(t *testing.T) {
	b := newFixture(t)
	b.table.Quorum.Store(4)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, false)
	b.expectProgress(Pending)
	b.receiveVote(b.r2, true, true)
	b.expectProgress(Won)
}
