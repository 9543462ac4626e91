package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// starvationDuration is how long routers are starved. It exceeds both a lease and the time for which a call waits for an owner.
const starvationDuration = 16 * time.Second

// TestSimulationOfCPUStarvedRoutersKeepsAllGuarantees simulates repeated pauses that break no link. Without other faults, no term may
// change and no call may fail. With other faults, all guarantees must hold.
func TestSimulationOfCPUStarvedRoutersKeepsAllGuarantees(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 6, 6, 25) // six seeds cover each kind of starvedFixture
	for name, run := range map[string]simRun{
		"the active instance keeps its term":                    runStarvedTerm,
		"round-robin calls succeed in order":                    starvedRotation(withAllSidesPolicy),
		"round-robin calls succeed in order with Majority":      starvedRotation(withMajorityPolicy),
		"failover keeps one active callee under further faults": runStarvedFailover,
		"service edits keep their guarantees":                   runStarvedEdits,
		"calls keep their guarantees under further faults":      runStarvedCalls,
	} {
		t.Run(name, func(t *testing.T) {
			if name != "the active instance keeps its term" && name != "round-robin calls succeed in order" {
				testrun.Need(t, testrun.Gate)
			}
			eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster { return run(t, seed, options...) })
		})
	}
}

// With this seed, each added router connects while the one before it still waits for answers to its slot claim.
func TestAddedRouterDoesNotRestartTheSlotClaimOfAnother(t *testing.T) {
	t.Parallel()
	eachSeed(t, []uint64{9500014}, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		return runStarvedRotation(seed, withMajorityPolicy, options)
	})
}

// With this seed, a paused router removes a lost owner before it learns that the calls which the owner forwarded never arrived.
func TestCallThatARemovedOwnerHasLostIsAnswered(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	eachSeed(t, []uint64{9800078}, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		return runStarvedCalls(t, seed, options...)
	})
}

// withStarvation is a simOption that adds starvation to the faults.
func withStarvation(w *simCluster) { w.faults.starve = time.Second }

func runStarvedFailover(_ *testing.T, seed uint64, options ...simOption) *simCluster {
	return runFailover(seed, append(options, withStarvation)...).simCluster
}

func runStarvedCalls(t *testing.T, seed uint64, options ...simOption) *simCluster {
	return runCalls(t, seed, append(options, withStarvation)...)
}

// runStarvedEdits runs a scenario with Majority whose only fault is starvation, so the exception simEdits.mayHaveLostMajority never applies.
func runStarvedEdits(t *testing.T, seed uint64, options ...simOption) *simCluster {
	scenario := 100 * seed
	suits := func(s *servicetest.Scenario) bool { return s.Kind == servicetest.Splits && s.Majority }
	for !suits(servicetest.Generate(scenario)) {
		scenario++
	}
	w := runEdits(t, scenario, append(options, withFaults(simFaults{}), withStarvation)...)
	w.seed = seed
	return w
}

// starvedFixture is a cluster in which the seed selects the starved routers, and whether routers are added meanwhile.
type starvedFixture struct {
	*leaseFixture
	// onlyFirst reports that only the first router is starved. inTurn reports that all are, and that no two run at once.
	onlyFirst, inTurn bool
	scales            bool
	// briefly reports that routers which take turns stop for only 400 ms, and run for 100 ms.
	briefly bool
}

func newStarvedFixture(seed uint64, policy func(simFaults) simOption, options []simOption) *starvedFixture {
	w := newNumberedCluster(seed, fixtureLease, options)
	w.size = 3
	policy(simFaults{})(w.simCluster)
	w.started = -1 // name the routers from r0 on, like the pods of a StatefulSet
	s := &starvedFixture{
		leaseFixture: &leaseFixture{simFailover: w, holder: w.start(), voter: w.start(), standby: w.start()},
		onlyFirst:    seed%3 == 0, inTurn: seed%3 == 1, scales: seed%2 == 0,
	}
	s.advance(3 * time.Second)
	return s
}

// beginStarvation starts the starvation, and sets its end.
func (s *starvedFixture) beginStarvation() {
	s.end = s.net.now.Add(starvationDuration)
	turn := s.net.randomDuration(280*time.Millisecond, 450*time.Millisecond)
	for i, n := range s.net.nodes {
		switch {
		case s.inTurn && s.briefly:
			n.starve(simStarvation{offset: time.Duration(i) * time.Second / 6, stop: 400 * time.Millisecond, run: 100 * time.Millisecond}, s.end)
		case s.inTurn:
			n.starve(simStarvation{offset: time.Duration(i) * turn, stop: 2 * turn, run: turn}, s.end)
		case i == 0 || !s.onlyFirst:
			n.starve(simStarvation{stop: 900 * time.Millisecond, run: 200 * time.Millisecond, varies: true}, s.end)
		}
	}
	if s.scales {
		s.net.after(2*time.Second, s.addRouter)
	}
}

// addRouter adds routers as the operator does: each is counted when it is ready, and then the next one starts.
func (s *starvedFixture) addRouter() {
	const maxRouters = 7
	if s.size == maxRouters || !s.net.now.Before(s.end) {
		return
	}
	added := s.start()
	s.size++
	var count func()
	count = func() {
		if added.m.State != control.Ready || len(added.links) < s.size-1 {
			s.net.after(100*time.Millisecond, count)
			return
		}
		if s.net.quorum > 0 {
			s.net.quorum = s.size
		}
		quorum := s.net.quorum
		for _, n := range s.net.nodes {
			n.later(s.net.randomDuration(0, time.Second), func() { n.core.SetQuorum(quorum) })
		}
		s.net.after(3*time.Second, s.addRouter)
	}
	count()
}

// finishStarvation lets the starvation end, and checks that it has broken no link between the first routers.
func (s *starvedFixture) finishStarvation() {
	s.net.run(s.end.Add(recoveryTime))
	began := s.end.Add(-starvationDuration)
	if !s.holder.hasKeptLink(s.voter, began) || !s.holder.hasKeptLink(s.standby, began) || !s.voter.hasKeptLink(s.standby, began) {
		s.net.fail("a link between the first three routers broke during the starvation, want all kept")
	}
}

// runStarvedTerm checks with Majority that the term stays. The job may stop only when its lease has run out, which one
// starved router does not cause.
func runStarvedTerm(_ *testing.T, seed uint64, options ...simOption) *simCluster {
	s := newStarvedFixture(seed, withMajorityPolicy, options)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}
	active := s.services[0]
	active.answersPings = true
	s.keepLease(active)
	s.advance(time.Second)
	s.beginStarvation()
	leasedUntil := active.leasedUntil
	s.repeatRandomly(5*time.Millisecond, s.end.Add(recoveryTime), func() {
		s.judgeServices()
		if s.terms.count > 1 {
			s.net.fail("the term has changed")
		}
		stopped := !s.net.now.Before(active.leasedUntil)
		if stopped && (s.onlyFirst || s.net.now.Before(leasedUntil)) {
			s.net.fail("the job has stopped with %v left of its lease", leasedUntil.Sub(s.net.now))
		}
		leasedUntil = active.leasedUntil
	})
	s.finishStarvation()
	if len(s.activeCallees(simLeaseURI)) != 1 || !s.net.now.Before(active.leasedUntil) {
		s.net.fail("after the starvation, the instance gets no calls or has no lease")
	}
	return s.simCluster
}

// starvedCaller counts no failure for a call that was lost with a link. The link to an added router breaks if a pause
// precedes its first heartbeat.
type starvedCaller struct {
	countedCaller
	net   *simNet
	began time.Time
}

func (c *starvedCaller) Answer(a *calls.Answer) {
	linkBroke := slices.ContainsFunc(c.net.nodes, func(n *simNode) bool { return n.unlinked.After(c.began) })
	if linkBroke && a.Error == wamp.ErrCanceled {
		*c.answers++
		return
	}
	if a.Error != "" {
		c.net.fail("a call that was made %v ago has failed: %s %q", c.net.now.Sub(c.began), a.Error, a.Payload.Args)
	}
	c.countedCaller.Answer(a)
}

// starvedRotation returns runStarvedRotation for a partition policy.
func starvedRotation(policy func(simFaults) simOption) simRun {
	return func(_ *testing.T, seed uint64, options ...simOption) *simCluster {
		return runStarvedRotation(seed, policy, options)
	}
}

// runStarvedRotation checks that the calls of each router succeed, in one rotation.
func runStarvedRotation(seed uint64, policy func(simFaults) simOption, options []simOption) *simCluster {
	const procedures = 6
	s := newStarvedFixture(seed, policy, options)
	s.briefly = seed%12 < 3
	routers := slices.Clone(s.net.nodes)
	uri := func(procedure int) string { return fmt.Sprint("work.", procedure) }
	// The two callees of a procedure share a router, so that turns arrive in the order in which they were dealt.
	var turns [procedures][]string
	for i := range 2 * procedures {
		key := registry.RecordKey{Realm: "realm1", URI: uri(i / 2), Session: wamp.ID(i + 1)}
		callee := recordingCallee{name: fmt.Sprint(i), got: &turns[i/2]}
		routers[i/2%len(routers)].step(func(m *control.Machine) { registerCallee(m, key, registry.RoundRobin, callee, func(wamp.ID, error) {}) })
	}
	s.advance(time.Second)
	s.beginStarvation()
	// Reset the announcements of slowness. Owners then refuse calls until peers confirm a new one, and those calls must still succeed.
	s.net.after(2*time.Second, func() {
		for _, n := range routers {
			for _, l := range n.links {
				l.beats.slowSince = time.Time{}
			}
		}
	})
	var made, answers, failures int
	s.repeatRandomly(50*time.Millisecond, s.end, func() {
		made++
		n := routers[s.net.random.IntN(len(routers))]
		caller := &starvedCaller{answers: &answers, failures: &failures, net: s.net, began: s.net.now}
		call := &calls.Call{URI: uri(made % procedures), Caller: caller}
		n.input(func() { n.realm.Call(call) })
	})
	s.finishStarvation()
	if answers != made || failures > 0 {
		s.net.fail("of %d calls, %d were answered and %d have failed, want all answered without an error", made, answers, failures)
	}
	for procedure, callees := range turns {
		if len(slices.Compact(slices.Clone(callees))) < len(callees) {
			s.net.fail("P2: the turns of %s went to %v, want the two callees to alternate", uri(procedure), callees)
		}
	}
	return s.simCluster
}

// A starved owner that resumes deals turns at once, but grants no registration. In Majority mode, it serves no callee of
// single, first or last either.
func TestCPUStarvedRouterRoutesCallsButDelaysNewRegistrationsRightAfterAStall(t *testing.T) {
	t.Parallel()
	for _, quorum := range []int{0, 3} {
		w := watchSlot(quorum)
		w.n.starve(simStarvation{stop: 2 * time.Second, run: time.Second}, w.net.now.Add(time.Minute))
		w.run(simStarvationLeadTime + time.Second)
		table := w.n.m.Table
		slot := &table.Slots[w.slot]
		if table.DealingEpoch(slot, w.n.Now()) == 0 {
			t.Errorf("quorum %d: the resumed owner would route no calls, want it to", quorum)
		}
		if serves := table.MayServeUnelected(w.n.Now()); serves != (quorum == 0) {
			t.Errorf("quorum %d: the resumed router would serve a callee of single: %t, want that only without a quorum", quorum, serves)
		}
		if table.ActingEpoch(slot, w.n.Now()) != 0 {
			t.Errorf("quorum %d: the resumed owner would grant registrations, want it to wait for its ownership check", quorum)
		}
		if table.DealingEpoch(slot, w.n.Now().Add(simSlowGracePeriod)) != 0 {
			t.Errorf("quorum %d: the owner would route calls after its peers have given it up, want DealingEpoch = 0", quorum)
		}
		w.n.links[w.net.nodes[1].id].beats.confirmed = time.Time{}
		if quorum > 0 { // one patient peer completes a majority
			w.n.links[w.net.nodes[2].id].beats.confirmed = time.Time{}
		}
		if table.DealingEpoch(slot, w.n.Now()) != 0 {
			t.Errorf("quorum %d: the owner would route calls although a peer may not know that it is slow, want DealingEpoch = 0", quorum)
		}
	}
}

// Starved routers take over the slots of a lost router, although a claim takes several round trips, each of which spans a pause.
func TestCPUStarvedRoutersTakeOverTheCallRoutingOfACrashedRouter(t *testing.T) {
	t.Parallel()
	t.Run("AllSides", func(t *testing.T) { expectStarvedTakeOver(t, newStarvedFixture(1, withAllSidesPolicy, nil)) })
	t.Run("Majority", func(t *testing.T) { expectStarvedTakeOver(t, newStarvedFixture(1, withMajorityPolicy, nil)) })
}

func expectStarvedTakeOver(t *testing.T, s *starvedFixture) {
	s.beginStarvation()
	lost := s.start()
	s.advance(starvationDuration / 2)
	if !lost.m.Settled() {
		t.Fatalf("the added router is %s, want it settled", lost.m.WaitingFor())
	}
	s.net.crash(lost, false)
	s.net.run(s.end.Add(-time.Second))
	for _, n := range s.net.runningMembers() {
		if !n.m.Settled() {
			t.Errorf("%s is %s, want it settled", n.id, n.m.WaitingFor())
		}
	}
}
