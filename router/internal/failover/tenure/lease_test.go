package tenure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func (b *fixture) leaseHolder() wamp.ID {
	session, _ := b.LeaseOf(serviceOne)
	return session
}

func (b *fixture) acknowledge(from *registry.Member, r Renewal) {
	b.OnLeaseAck(from, &LeaseAck{Election: localCandidate.Election, Session: localCandidate.Session, Serial: r.serial})
}

func allJobs(Key) bool { return true }

func TestLeaseRenewalIsConfirmedOnlyWhenAMajorityAcknowledgesIt(t *testing.T) {
	b := newFixture(t)
	b.acknowledge(b.r1, Renewal{serial: 9}) // an acknowledgment that arrives before any claim must be ignored
	b.win()
	first := b.Renew(localCandidate, procedureA, testLease)
	second := b.Renew(localCandidate, procedureA, testLease)
	expect(t, "the LeaseUpdate asks for an acknowledgment", takeSent[*LeaseUpdate](b)[0].Confirm, true)
	expect(t, "the renewal is confirmed at once", b.Confirmed(localCandidate, first), false)
	b.acknowledge(b.r1, first)
	b.acknowledge(b.r2, Renewal{})
	expect(t, "the first renewal is confirmed", b.Confirmed(localCandidate, first), true)
	expect(t, "the second renewal is confirmed", b.Confirmed(localCandidate, second), false)
	linkDown(b.r1)
	linkDown(b.r2)
	expect(t, "the renewal is confirmed without a majority", b.Confirmed(localCandidate, first), false)
	b.exclusive = false
	expect(t, "the renewal is confirmed if no majority is needed", b.Confirmed(localCandidate, second), true)
}

func TestConfirmedLeaseRenewalBecomesInvalidWhenTheTermOrTheLeaseEnds(t *testing.T) {
	for name, end := range map[string]func(b *fixture){
		"the lease is released": func(b *fixture) { b.Release(localCandidate, allJobs) },
		"a shorter lease replaces the lease": func(b *fixture) {
			b.Release(localCandidate, allJobs)
			b.Renew(localCandidate, procedureA, testLease/2)
		},
		"the active instance becomes a standby": func(b *fixture) { b.observeRecord(localCandidate, b.self, registry.Standby, 0) },
		"the active instance renews in a new term": func(b *fixture) {
			b.Release(localCandidate, allJobs)
			b.win()
			b.Renew(localCandidate, procedureA, testLease)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			b.exclusive = false
			b.win()
			renewal := b.Renew(localCandidate, procedureA, testLease)
			expect(t, "the renewal is confirmed", b.Confirmed(localCandidate, renewal), true)
			end(b)
			expect(t, "the renewal is confirmed afterwards", b.Confirmed(localCandidate, renewal), false)
		})
	}
}

func TestElectionWinnerGetsNoLeaseBeforeItIsActive(t *testing.T) {
	b := newFixture(t)
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	b.expectProgress(Won)
	expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
}

func TestActiveInstanceWaitsForAnotherSessionToReleaseItsLease(t *testing.T) {
	b := newFixture(t)
	b.win()
	other := CandidateID{serviceTwo, peerCandidate.Session}
	b.OnLeaseUpdate(b.r1, leaseUpdate(other, 1, 1, time.Second))
	expect(t, "the holder may renew", b.MayRenew(localCandidate), false)
	b.OnLeaseUpdate(b.r1, leaseUpdate(other, 1, 2, time.Second))
	expect(t, "candidates that a renewal wakes", len(b.woken), 0)
	b.OnLeaseUpdate(b.r1, leaseUpdate(other, 1, 3, 0))
	expect(t, "the candidate that the release wakes", b.woken[0], localCandidate)
	expect(t, "the holder may renew afterwards", b.MayRenew(localCandidate), true)
}

func TestLeaseOfAFormerActiveInstanceBlocksElectionsUntilItsLongestRenewalExpires(t *testing.T) {
	b := newFixture(t)
	b.win()
	b.Renew(localCandidate, procedureA, testLease)
	b.Renew(localCandidate, procedureA, testLease/2)
	expect(t, "the expiry of the lease", b.expiresAt[1], b.now.Add(honoredLease))
	b.observeRecord(localCandidate, b.self, registry.Standby, 0)
	b.advance(honoredLease - 1)
	b.Expire(serviceOne)
	expect(t, "the lease holder", b.leaseHolder(), localCandidate.Session)
	expect(t, "svc.a is leased", b.LeaseCovering(procedureA).Leased(), true)
	expect(t, "the lease over svc.b", b.LeaseCovering(procedureB), nil)
	b.claim()
	b.expectProgress(Blocked)
	b.advance(1)
	b.Expire(serviceOne)
	b.Expire(serviceOne)
	expect(t, "the lease holder afterwards", b.leaseHolder(), 0)
	expect(t, "reported changes", b.leaseChanges, 2)
}

func TestLeaseOfSeveralJobsEndsOnlyWhenTheLastJobEnds(t *testing.T) {
	isA := func(job Key) bool { return job == procedureA }
	for elapsed, want := range map[time.Duration]wamp.ID{honoredLease - 1: localCandidate.Session, honoredLease: 0} {
		b := newFixture(t)
		b.win()
		b.Renew(localCandidate, procedureB, testLease)
		b.advance(time.Second)
		b.Renew(localCandidate, procedureA, testLease)
		b.advance(elapsed - time.Second)
		b.Release(peerCandidate, allJobs)
		b.Release(localCandidate, isA)
		expect(t, "the lease holder", b.leaseHolder(), want)
	}
}

func TestSessionHasOnlyItsOwnUnexpiredJobs(t *testing.T) {
	b := newFixture(t)
	b.win()
	expect(t, "has the job without a lease", b.HasJob(localCandidate, procedureA), false)
	b.Renew(localCandidate, procedureA, testLease)
	b.advance(honoredLease - 1)
	expect(t, "has the job", b.HasJob(localCandidate, procedureA), true)
	expect(t, "has another job", b.HasJob(localCandidate, procedureB), false)
	expect(t, "another session has the job", b.HasJob(peerCandidate, procedureA), false)
	b.advance(1)
	expect(t, "has the job at its expiry", b.HasJob(localCandidate, procedureA), false)
}

func TestDurationOfAReleasedLeaseDoesNotCarryOverToTheNextLease(t *testing.T) {
	b := newFixture(t)
	b.win()
	b.Renew(localCandidate, procedureA, time.Hour)
	b.Release(localCandidate, allJobs)
	expect(t, "the remaining time of a release", b.Leases()[0].Remaining, 0)
	expect(t, "the lease over svc.a", b.LeaseCovering(procedureA), nil)
	b.Renew(localCandidate, procedureA, testLease)
	expect(t, "the remaining time", b.Leases()[0].Remaining, honoredLease)
}

func TestRepeatedLeaseRenewalsSendTheProcedureListToEachRouterOnlyOnce(t *testing.T) {
	b := newFixture(t)
	b.win()
	withScope := func() (count int) {
		b.sent = nil
		b.Renew(localCandidate, procedureA, testLease)
		for _, update := range takeSent[*LeaseUpdate](b) {
			count += len(update.Scope.Procedures)
		}
		return count
	}
	b.r2.Connected.Store(false)
	expect(t, "scopes at first", withScope(), 1)
	b.r2.Connected.Store(true)
	expect(t, "scopes with a further link", withScope(), 1)
	expect(t, "scopes in a renewal", withScope(), 0)
	b.OnLeaseUpdate(b.r1, leaseUpdate(localCandidate, b.term()+1, 1, time.Second))
	b.leases[serviceOne].sentTo = []registry.Vote{linkTo(b.r1), linkTo(b.r2)}
	expect(t, "scopes after a lease of another term", withScope(), 2)
}

func TestVoterForwardsEachUnexpiredLeaseRenewalToTheCandidateOnce(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(peerCandidate, b.r1, registry.Claiming, 2)
	forwarded := func() int {
		b.requestVote(peerCandidate, b.r1, 2)
		return len(takeSent[*LeaseUpdate](b))
	}
	b.OnLeaseUpdate(b.r2, leaseUpdate(thirdCandidate, 1, 1, time.Second))
	b.advance(time.Second - 1)
	expect(t, "lease updates forwarded with the first vote", forwarded(), 1)
	expect(t, "lease updates forwarded with the second vote", forwarded(), 0)
	b.OnLeaseUpdate(b.r2, leaseUpdate(thirdCandidate, 1, 2, time.Second))
	b.advance(time.Second)
	expect(t, "lease updates forwarded after the expiry", forwarded(), 0)
}

func TestRouterIgnoresALeaseRenewalThatIsNotNewerThanTheLastOne(t *testing.T) {
	b := newFixture(t)
	b.OnLeaseUpdate(b.r1, leaseUpdate(peerCandidate, 5, 2, time.Second))
	b.OnLeaseUpdate(b.r2, leaseUpdate(peerCandidate, 5, 2, time.Hour))
	b.OnLeaseUpdate(b.r2, leaseUpdate(thirdCandidate, 4, 9, time.Hour))
	expect(t, "the remaining time", b.Leases()[0].Remaining, time.Second)
	b.OnLeaseUpdate(b.r1, leaseUpdate(peerCandidate, 5, 3, 0))
	b.advance(releasedLeaseTTL - 1)
	b.Expire(serviceOne)
	b.OnLeaseUpdate(b.r2, leaseUpdate(peerCandidate, 5, 2, time.Second))
	expect(t, "the lease holder after a release", b.leaseHolder(), 0)
	b.OnLeaseUpdate(b.r2, leaseUpdate(thirdCandidate, 6, 1, time.Second))
	expect(t, "the next lease holder", b.leaseHolder(), thirdCandidate.Session)
}

func TestRouterAcknowledgesALeaseRenewalOnlyIfTheLeaseHolderIsTheOnlyActiveInstance(t *testing.T) {
	b := newFixture(t)
	acks := func(term uint64, confirm bool) int {
		update := leaseUpdate(peerCandidate, term, 1, time.Second)
		update.Confirm = confirm
		b.OnLeaseUpdate(b.r1, update)
		return len(takeSent[*LeaseAck](b))
	}
	expect(t, "acknowledgments without a tenure", acks(2, true), 0)
	b.observeRecord(peerCandidate, b.r1, registry.Active, 2)
	expect(t, "acknowledgments for the holder", acks(2, true), 1)
	expect(t, "acknowledgments that were not requested", acks(2, false), 0)
	expect(t, "acknowledgments for another term", acks(1, true), 0)
	b.observeRecord(thirdCandidate, b.r2, registry.Active, 3)
	expect(t, "acknowledgments beside a rival", acks(2, true), 0)
}

func TestLeaseRenewalWithoutAProcedureListAppliesToTheLastKnownOrDeclaredProcedures(t *testing.T) {
	b := newFixture(t)
	b.declared = scopePrefix
	serial := uint64(0)
	scopeAfter := func(id CandidateID, term uint64, scope Scope) Scope {
		serial++
		b.OnLeaseUpdate(b.r1, &LeaseUpdate{CandidateID: id, Term: term, Serial: serial, Remaining: time.Second, Scope: scope})
		_, scopeState := b.LeaseOf(id.Election)
		return scopeState.Scope()
	}
	expect(t, "the declared scope", scopeAfter(peerCandidate, 1, Scope{}).Encode(), scopePrefix)
	expect(t, "its own scope", scopeAfter(peerCandidate, 1, ScopeOf(procedureB)).Encode(), scopeB)
	expect(t, "the scope of the last renewal", scopeAfter(peerCandidate, 1, Scope{}).Encode(), scopeB)
	b.observeRecord(peerCandidate, b.r1, registry.Active, 2)
	expect(t, "the scope of the tenure", scopeAfter(peerCandidate, 2, Scope{}).Encode(), scopeA)

	b.observeRecordWithScope(CandidateID{procedureB, 200}, b.r1, registry.Active, 3, "")
	scopeAfter(CandidateID{procedureB, 200}, 3, ScopeOf(procedureB))
	expect(t, "scope states of a procedure", len(b.Overlapping(procedureB, "")), 1)
}
