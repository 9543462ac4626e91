package membership_test

import (
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
)

// These tests run under load. Beside its own subject, each test checks that every call gets exactly one answer, that a
// confirmed registration is callable from every replica, that one caller's round-robin order is exact, and that no single registration
// is granted twice.

// No member is declared dead when gossip loses 30% of its packets and duplicates or delays others.
func TestLossyGossipRemovesNoMember(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, n := range []int{3, 5} {
		setup{routers: n}.run(t, func(c *cluster) {
			c.load.begin()
			time.Sleep(5 * time.Second)
			c.Net.Weather(0.3, 0.1, 0.1)
			for range 100 {
				time.Sleep(100 * time.Millisecond)
				for _, i := range c.Running() {
					if members := c.Router(i).State().Members; len(members) != n {
						c.failf("%s has the members %v, want %d", name(i), members, n)
					}
				}
			}
			c.Net.Weather(0, 0, 0)
			c.awaitSettled(time.Second)
		})
	}
}

// New calls avoid a silent replica before it is declared dead, and the cluster removes it within two seconds. A replica that crashes
// on a running machine, which resets its connections, is removed at once.
func TestLostRouterIsAvoidedAndRemoved(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		nodes          int
		poweredOff     bool
		standby, death time.Duration
	}{
		{3, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{5, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{9, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{3, false, 50 * time.Millisecond, 200 * time.Millisecond},
	} {
		setup{routers: test.nodes}.run(t, func(c *cluster) {
			c.load.begin()
			time.Sleep(3 * time.Second)
			c.crash(c.load.list("com.first").callees[0].at.router, test.poweredOff)
			found := make(chan time.Duration)
			go func() { found <- c.measureFailover() }()
			gone := c.awaitSettled(test.death)
			standby := <-found
			if standby > test.standby {
				c.failf("new calls went to the lost replica for %v, want at most %v", standby, test.standby)
			}
			t.Logf("calls go to the standby after %v, the replica is gone after %v", standby, gone)
			c.load.endFaults()
			time.Sleep(5 * time.Second)
		})
	}
}

// measureFailover calls com.first from all replicas for two seconds. It returns how long after the start the last failed call was made.
func (c *cluster) measureFailover() time.Duration {
	var all sync.WaitGroup
	var mu sync.Mutex
	var last time.Duration
	start := time.Now()
	for range 200 {
		for _, at := range c.load.serving() {
			since := time.Since(start)
			all.Go(func() {
				_, err := c.load.call(at, "com.first")
				if err != nil {
					mu.Lock()
					last = max(last, since)
					mu.Unlock()
				}
			})
		}
		time.Sleep(10 * time.Millisecond)
	}
	all.Wait()
	return last
}

// Both sides of a network split keep serving, and merge within three seconds after the split heals.
func TestSidesOfASplitMerge(t *testing.T) {
	t.Parallel()
	for _, sizes := range [][]int{{2, 1}, {3, 2}} {
		setup{routers: sizes[0] + sizes[1]}.run(t, func(c *cluster) {
			c.load.begin()
			time.Sleep(3 * time.Second)
			c.splitAndHeal(sizes[0], 10*time.Second)
			c.load.endFaults()
			time.Sleep(5 * time.Second)
		})
	}
}

// The cluster recovers from splits in quick succession, while links from the previous split still go through relays.
func TestSplitsInQuickSuccession(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	setup{routers: 5}.run(t, func(c *cluster) {
		c.load.begin()
		for range 5 {
			c.splitAndHeal(1+c.rng.IntN(4), time.Duration(500+c.rng.IntN(4000))*time.Millisecond)
			c.load.endFaults()
			time.Sleep(time.Second)
		}
	})
}

// If one replica cannot reach another, both stay in the cluster, because the third replica relays their links.
func TestOneWayCutRemovesNoMember(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, both := range []bool{false, true} {
		setup{routers: 3}.run(t, func(c *cluster) {
			c.load.begin()
			time.Sleep(3 * time.Second)
			from := c.rng.IntN(3)
			to := (from + 1 + c.rng.IntN(2)) % 3
			c.load.beginFault(from, to)
			c.Net.Cut(c.IP(from), c.IP(to))
			if both {
				c.Net.Cut(c.IP(to), c.IP(from))
			}
			time.Sleep(time.Second) // Give the replicas time to detect the cut.
			took := c.awaitSettled(3 * time.Second)
			t.Logf("%s does not reach %s: one cluster again after %v", name(from), name(to), time.Second+took)
			c.load.endFaults()
			time.Sleep(10 * time.Second)
			c.load.beginFault(from, to)
			c.Net.Heal()
			time.Sleep(6 * time.Second) // Give the replicas time to replace the relayed links with direct ones.
			c.awaitSettled(time.Second)
			c.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}

// A replica that crashes and restarts at once, at the same or another address, joins as a new member. The old member is removed.
func TestRestartedRouterIsANewMember(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, poweredOff := range []bool{false, true} {
		setup{routers: 3}.run(t, func(c *cluster) {
			c.load.begin()
			for _, moves := range []bool{false, true, false} {
				time.Sleep(3 * time.Second)
				c.restart(c.rng.IntN(3), poweredOff, moves, 500*time.Millisecond)
				took := c.awaitSettled(8 * time.Second)
				t.Logf("one cluster after %v (silent %v, at another address %v)", took, poweredOff, moves)
				c.load.endFaults()
			}
			time.Sleep(3 * time.Second)
		})
	}
}

// No call fails while six replicas join a cluster of three at the same instant.
func TestManyRoutersJoinAtOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	setup{routers: 3, added: 6}.run(t, func(c *cluster) {
		c.load.requireSuccess()
		c.load.begin()
		time.Sleep(3 * time.Second)
		c.start(numbers(3, 9)...)
		c.awaitSettled(5 * time.Second)
		time.Sleep(5 * time.Second)
	})
}

// During a rolling restart, no call fails that another callee could have handled.
func TestRollingRestartFailsNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, n := range []int{3, 5} {
		setup{routers: n}.run(t, func(c *cluster) {
			c.load.requireSuccess()
			c.load.begin()
			time.Sleep(3 * time.Second)
			for i := range n {
				c.drain(i)
				time.Sleep(time.Second)
				c.start(i)
				c.awaitSettled(5 * time.Second)
				time.Sleep(time.Second)
			}
			c.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}

// A replica whose network is paused, even for long enough to be declared dead, rejoins the cluster afterwards.
func TestPausedRouterRejoins(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, d := range []time.Duration{500 * time.Millisecond, 3 * time.Second, 10 * time.Second} {
		setup{routers: 3}.run(t, func(c *cluster) {
			c.load.begin()
			time.Sleep(3 * time.Second)
			c.pause(c.rng.IntN(3), d)
			c.awaitSettled(4 * time.Second)
			c.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}
