package tenure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestCandidateRequestsEachRoutersVoteOnceAndWinsOnlyWhenAllHaveAnswered(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.expectProgress(Pending)
	b.expectProgress(Pending)
	expect(t, "vote requests sent", len(takeSent[*VoteRequest](b)), 2)
	expect(t, "the vote backs a holder", b.receiveVote(b.r2, true, true), false)
	b.expectProgress(Pending)
	expect(t, "votes before the win", len(b.Votes(localCandidate)), 0)
	b.receiveVote(b.r1, true, true)
	progress, _ := b.CountVotes(localCandidate, true)
	expect(t, "the progress of a patient claim", progress, Pending)
	b.expectProgress(Won)
	expect(t, "votes", len(b.Votes(localCandidate)), 2)
	expect(t, "further requests", len(takeSent[*VoteRequest](b)), 0)
}

func TestRouterThatDoesNotAnswerDelaysAnElectionOnlyUntilTheVoteTimeout(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.expectProgress(Pending)
	b.receiveVote(b.r1, true, true)
	b.advance(VoteWait - 1)
	b.expectProgress(Pending)
	b.advance(1)
	b.expectProgress(Restarted) // the claim restarts because the vote of r1 has expired
	b.expectProgress(Pending)
	b.receiveVote(b.r1, true, true)
	b.expectProgress(Won)
}

func TestElectionRestartsIfAVoteArrivesTooLate(t *testing.T) {
	for age, want := range map[time.Duration]Progress{VoteTTL - 1: Won, VoteTTL: Restarted} {
		b := newFixture(t)
		linkDown(b.r2)
		b.claim()
		b.expectProgress(Pending)
		b.advance(age)
		b.receiveVote(b.r1, true, true)
		b.expectProgress(want)
	}
}

func TestCandidateWinsWithoutVotesIfNoMajorityIsRequired(t *testing.T) {
	for _, quorum := range []int64{0, 3} {
		b := newFixture(t)
		b.table.Quorum.Store(quorum)
		b.exclusive = quorum == 0
		b.claim()
		b.expectProgress(Pending)
		b.receiveVote(b.r1, true, true)
		b.receiveVote(b.r2, true, false)
		b.sent = nil
		b.observeRecord(peerCandidate, b.r1, registry.Claiming, 1)
		b.expectProgress(Won)
		expect(t, "vote requests sent", len(b.sent), 0)
		expect(t, "the vote is binding votes", len(b.Votes(localCandidate)), 0)

		b.claim()
		b.expectProgress(Pending)
		b.advance(VoteWait)
		b.expectProgress(Won)
	}
}

func TestCandidateCannotWinAMajorityElectionIfItsOwnRouterVotedForARival(t *testing.T) {
	for strict, want := range map[bool]Progress{true: Pending, false: Won} {
		b := newFixture(t)
		b.exclusive = strict
		b.observeRecord(peerCandidate, b.r1, registry.Claiming, 1)
		b.requestVote(peerCandidate, b.r1, 1)
		b.claim()
		b.receiveVote(b.r1, true, true)
		b.receiveVote(b.r2, true, true)
		b.expectProgress(Pending)
		expect(t, "the claim has a rival", b.HasRival(localCandidate), true)
		expect(t, "a candidate without a tenure has a rival", b.HasRival(thirdCandidate), false)
		b.advance(VoteWait)
		b.expectProgress(want)
	}
}

func TestRefusedVoteIsRequestedAgainAfterADelay(t *testing.T) {
	for _, granted := range []bool{false, true} { // the claim also asks again after a vote that is granted but not binding
		b := newFixture(t)
		b.claim()
		b.expectProgress(Pending)
		b.receiveVote(b.r1, granted, !granted)
		b.sent = nil
		b.advance(minVoteRetryDelay - 1)
		b.expectProgress(Pending)
		expect(t, "early requests", len(b.sent), 0)
		expect(t, "the time of the next count", b.wakesAt[0], b.now.Add(1))
		b.advance(1)
		b.expectProgress(Pending)
		expect(t, "vote requests sent", len(b.sent), 1)
		expect(t, "the router that is asked", b.sent[0].to, b.r1)
	}
}

func TestVoteRetryDelayGrowsAndResetsWhenAHandoverBegins(t *testing.T) {
	b := newFixture(t)
	b.win()
	pause := func() time.Duration {
		linkUp(b.r1, b.now)
		b.receiveVote(b.r1, false, false)
		b.KeepsMajority(localCandidate)
		return b.wakesAt[len(b.wakesAt)-1].Sub(b.now)
	}
	b.advance(800 * time.Millisecond)
	record, _ := b.TenureOf(localCandidate, b.self)
	record.Pinned = true
	b.Observe(localCandidate.Election, record)
	expect(t, "the pause", pause(), 100*time.Millisecond)
	b.advance(time.Minute)
	expect(t, "the longest pause", pause(), maxVoteRetryDelay)
	b.observeRecord(localCandidate, b.self, registry.Finishing, b.term())
	expect(t, "the pause in the next phase", pause(), minVoteRetryDelay)
}

func TestCandidateWithAMajorityWinsOnceTheLastRouterAgreesEvenIfThatVoteDoesNotCount(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, false, false)
	b.expectProgress(Pending)
	b.receiveVote(b.r2, true, false)
	b.expectProgress(Won)

	b.table.Quorum.Store(1)
	b.claim()
	b.receiveVote(b.r2, true, false)
	b.expectProgress(Pending) // the claim still waits, because r1 may refuse its vote
}

func TestCandidateKeepsItsVotesAfterAnUpdateThatChangesNeitherItsTermNorItsProcedures(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	record, scopeState := b.TenureOf(localCandidate, b.self)
	record.Pinned = true
	b.Observe(localCandidate.Election, record)
	b.expectProgress(Won)
	expect(t, "tenures in the scope state", len(scopeState.tenures), 1)
}

func TestCandidateWaitsUntilTheActiveInstanceStepsDownAndThenAsksForVotesAgain(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.expectProgress(Pending)
	b.advance(VoteWait)
	b.observeRecord(peerCandidate, b.r1, registry.Active, 1)
	linkDown(b.r1)
	b.expectProgress(Blocked)
	b.observeRecord(peerCandidate, b.r1, registry.Standby, 0)
	expect(t, "the candidate that is woken", b.woken[0], localCandidate)
	b.expectProgress(Restarted)
	b.receiveVote(b.r2, true, true)
	linkUp(b.r1, b.now)
	b.expectProgress(Pending) // the restart of the claim has also restarted its wait for r1
}

func TestCandidateIgnoresAnUnreachableActiveInstanceIfNoMajorityIsRequired(t *testing.T) {
	b := newFixture(t)
	b.exclusive = false
	b.observeRecord(peerCandidate, b.r1, registry.Active, 1)
	b.claim()
	b.expectProgress(Blocked)
	linkDown(b.r1)
	linkDown(b.r2)
	b.claim()
	b.expectProgress(Won)
}

func TestCandidateWhoseTermIsOutdatedAsksForVotesAgainWithALargerTerm(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.OnVote(b.r1, &Vote{Ended: b.term() - 1})
	b.NoteLargestTerm(localCandidate.Election, b.term())
	b.expectProgress(Pending)
	b.OnVote(b.r1, &Vote{Ended: b.term()})
	b.expectProgress(Restarted)
	held := b.term() + 10
	b.NoteLargestTerm(localCandidate.Election, held)
	b.expectProgress(Restarted)
	expect(t, "the term", b.term(), held+1)
}

func TestCandidatesTermCountsAsTheLargestKnownTermOnlyAfterItHasWon(t *testing.T) {
	for phase, want := range map[registry.Phase]uint64{registry.Claiming: 0, registry.Active: 7, registry.HandedOver: 7} {
		b := newFixture(t)
		b.observeRecord(peerCandidate, b.r1, phase, 7)
		expect(t, "the largest term", b.LargestTerm(peerCandidate.Election), want)
		b.Forget(peerCandidate.Election)
		expect(t, "the forgotten term", b.LargestTerm(peerCandidate.Election), 0)
	}
}

// No vote from before a router's start can be valid in a cluster that it has founded.
func TestCandidateWinsRightAfterItsRouterHasFoundedTheCluster(t *testing.T) {
	b := justStartedFixture(t)
	b.founded = true
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	b.expectProgress(Won)
}

func TestCandidateCannotWinAnElectionRightAfterItsRouterHasStarted(t *testing.T) {
	b := justStartedFixture(t)
	b.advance(VoteTTL - 1)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	b.expectProgress(Pending)
	b.advance(1)
	b.expectProgress(Won) // the claim wins, since both peers have reported all leases

	linkDown(b.r2)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.expectProgress(Pending)
	b.hasAllLists = true
	b.expectProgress(Won)
}

func TestInstanceLosesItsVotesIfItDeviatesFromTheElectionInWhichItGotThem(t *testing.T) {
	for name, deviate := range map[string]func(b *fixture){
		"the instance announces another term than the one voted for": func(b *fixture) {
			b.observeRecord(localCandidate, b.self, registry.Active, b.term()+1)
		},
		"the instance announces other procedures than those voted for": func(b *fixture) {
			b.observeRecordWithScope(localCandidate, b.self, registry.Active, b.term(), scopePrefix)
		},
		"the active instance begins a new election": func(b *fixture) { b.BeginVoting(localCandidate, scopeA) },
		"the candidate becomes active without winning": func(b *fixture) {
			b.claim()
			b.receiveVote(b.r1, true, true)
			b.observeRecord(localCandidate, b.self, registry.Active, b.term())
		},
		"the instance becomes active again after handing over": func(b *fixture) {
			b.observeRecord(localCandidate, b.self, registry.HandedOver, b.term())
			b.observeRecord(localCandidate, b.self, registry.Active, b.term())
		},
		"the winner hands over before it becomes active": func(b *fixture) {
			b.claim()
			b.receiveVote(b.r1, true, true)
			b.receiveVote(b.r2, true, true)
			b.expectProgress(Won)
			b.observeRecord(localCandidate, b.self, registry.HandedOver, b.term())
			b.observeRecord(localCandidate, b.self, registry.Active, b.term())
		},
		"the active instance becomes a candidate and then active again": func(b *fixture) {
			b.observeRecord(localCandidate, b.self, registry.Claiming, b.term())
			b.observeRecord(localCandidate, b.self, registry.Active, b.term())
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			b.win()
			deviate(b)
			b.receiveVote(b.r2, true, true)
			expect(t, "votes", len(b.Votes(localCandidate)), 0)
			expect(t, "the holder keeps its majority", b.KeepsMajority(localCandidate), false)
			expect(t, "the renewal", b.Renew(localCandidate, procedureA, testLease), Renewal{})
		})
	}
}

func TestCandidateCannotWinBeforeItsRouterHasAnnouncedItToTheOthers(t *testing.T) {
	b := newFixture(t)
	b.BeginVoting(localCandidate, scopeA)
	b.expectProgress(Blocked)
	expect(t, "the holder keeps its majority", b.KeepsMajority(localCandidate), false)
	b.observeRecord(localCandidate, b.self, registry.Claiming, 0)
	expect(t, "a claim without a term keeps its majority", b.KeepsMajority(localCandidate), false)
	b.expectProgress(Restarted)
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	b.BeginVoting(localCandidate, scopeA)
	b.expectProgress(Restarted)
	b.win()
	b.expectProgress(Blocked)
	b.observeRecord(localCandidate, b.r1, registry.Claiming, 1) // Another router's claim must not discard the votes collected here.
	expect(t, "votes", len(b.Votes(localCandidate)), 2)
	expect(t, "the holder has a rival", b.HasRival(localCandidate), false)
	b.observeRecord(localCandidate, b.self, registry.HandedOver, b.term())
	b.expectProgress(Blocked)
}

func TestVoteOfAReconnectedRouterCountsOnlyIfTheActiveInstanceStillHasAMajority(t *testing.T) {
	b := newFixture(t)
	b.win()
	linkDown(b.r1)
	linkUp(b.r1, b.now)
	expect(t, "the holder keeps its majority", b.KeepsMajority(localCandidate), true)
	expect(t, "vote requests sent", len(takeSent[*VoteRequest](b)), 1)
	expect(t, "timers", len(b.wakesAt), 0)
	expect(t, "the new vote backs the holder", b.receiveVote(b.r1, true, true), true)
	expect(t, "votes", len(b.Votes(localCandidate)), 2)

	linkDown(b.r1)
	linkDown(b.r2)
	linkUp(b.r2, b.now)
	expect(t, "a vote after the loss backs the holder", b.receiveVote(b.r2, true, true), false)
	expect(t, "the holder keeps its majority", b.KeepsMajority(localCandidate), false)
	expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
	expect(t, "timers after the loss", len(b.wakesAt), 0)
}

func TestVoteIsForgottenWhenItsRouterIsRemovedFromTheCluster(t *testing.T) {
	b := newFixture(t)
	b.win()
	b.r2.Dropped.Store(true)
	b.receiveVote(b.r1, true, true)
	expect(t, "votes", len(b.Votes(localCandidate)), 1)
	expect(t, "the vote", b.Votes(localCandidate)[0], registry.Vote{Member: b.r1, Links: 1})
}

func TestActiveInstanceGetsTimeToCollectVotesWhenAMajorityBecomesRequired(t *testing.T) {
	b := newFixture(t)
	b.exclusive = false
	b.win()
	expect(t, "the holder needs no majority", b.KeepsMajority(localCandidate), true)
	expect(t, "requests and timers", len(b.sent)+len(b.wakesAt), 0)
	b.receiveVote(b.r1, true, false)
	b.exclusive = true
	expect(t, "the holder stays active", b.KeepsMajority(localCandidate), true)
	expect(t, "vote requests sent", len(b.sent), 2)
	expect(t, "the deadline for the votes", b.wakesAt[0], b.now.Add(VoteWait))
	b.advance(VoteWait - 1)
	expect(t, "the holder still stays active", b.KeepsMajority(localCandidate), true)
	expect(t, "the holder may renew", b.MayRenew(localCandidate), true)
	b.advance(1)
	expect(t, "the holder stays active too long", b.KeepsMajority(localCandidate), false)
	b.receiveVote(b.r1, true, true)
	expect(t, "the holder has a majority", b.KeepsMajority(localCandidate), true)
}

func TestUnelectedActiveInstanceKeepsServingWithAMajorityButCannotRenewALease(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(localCandidate, b.self, registry.Active, 0)
	expect(t, "the holder stays active", b.KeepsMajority(localCandidate), true)
	expect(t, "the vote backs the holder", b.receiveVote(b.r1, true, true), true)
	b.observeRecord(localCandidate, b.self, registry.Finishing, 0)
	expect(t, "votes", len(b.Votes(localCandidate)), 1)
	expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
}
