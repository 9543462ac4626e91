package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// TestSimulationOfShrinkingToOneRouterKeepsOneActiveInstance takes a cluster with Majority from three routers to one, with any values
// of linkTimeout.
func TestSimulationOfShrinkingToOneRouterKeepsOneActiveInstance(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 4, 4, 25)
	t.Run("scaling down without faults keeps the term and the job", func(t *testing.T) { eachSeed(t, seeds, &simStats{}, runOrdinaryShrinking) })
	t.Run("a replaced instance stays inactive when only its frozen router remains", func(t *testing.T) {
		eachSeed(t, seeds, &simStats{}, runShrinkingToAReplacedHolder)
	})
}

// newShrinkingFixture returns a cluster whose first router has the active instance and the job.
func newShrinkingFixture(seed uint64, options []simOption) *starvedFixture {
	synchronized := func(w *simCluster) { w.net.skew = 0 }
	s := newStarvedFixture(seed, withMajorityPolicy, append(options, withLinkTimeouts, synchronized))
	for _, n := range []*simNode{s.holder, s.voter} {
		s.register(n)
		s.advance(time.Second)
	}
	s.keepLease(s.services[0])
	s.advance(time.Second)
	s.end = s.net.now.Add(time.Minute)
	s.repeatRandomly(5*time.Millisecond, s.end, s.judgeServices)
	return s
}

// resize passes a new cluster size to each router, and waits three seconds. A paused router reads the size when it resumes.
func (s *starvedFixture) resize(routers int) {
	for _, n := range s.net.runningMembers() {
		n.later(s.net.randomDuration(0, 500*time.Millisecond), func() { n.core.SetQuorum(routers) })
	}
	s.advance(3 * time.Second)
}

// runOrdinaryShrinking scales down in the operator's steps. The term must not change and the job must not stop, even at a starved
// router.
func runOrdinaryShrinking(seed uint64, options ...simOption) *simCluster {
	s := newShrinkingFixture(seed, options)
	if seed%2 == 0 {
		s.holder.starve(simStarvation{stop: 900 * time.Millisecond, run: 200 * time.Millisecond, varies: true}, s.end)
	}
	s.repeatRandomly(5*time.Millisecond, s.end, func() {
		if s.terms.count > 1 || !s.net.now.Before(s.services[0].leasedUntil) {
			s.net.fail("the term has changed, or the job has stopped")
		}
	})
	s.net.crash(s.standby, false)
	s.resize(2)
	s.resize(1)
	s.net.crash(s.voter, false)
	s.advance(fixtureLease + time.Second)
	return s.simCluster
}

// runShrinkingToAReplacedHolder leaves only a frozen router, which reads the new size before it notices its broken links.
func runShrinkingToAReplacedHolder(seed uint64, options ...simOption) *simCluster {
	s := newShrinkingFixture(seed, options)
	s.holder.pause()
	s.isolate(s.holder, time.Minute)
	s.advance(fixtureLease + simMaxLinkTimeout)
	s.net.crash(s.standby, true)
	s.resize(2)
	s.net.crash(s.voter, true)
	s.resize(1)
	s.holder.wake()
	s.advance(simMaxLinkTimeout + recoveryTime)
	if s.terms.count != 3 || len(s.activeCallees(simLeaseURI)) != 1 {
		s.net.fail("%d instances get calls after %d terms, want one in the third", len(s.activeCallees(simLeaseURI)), s.terms.count)
	}
	return s.simCluster
}
