//go:build flaws

package membership_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// The checks under load detect a disabled mechanism: each scenario passes with the mechanism and fails
// without it.
func TestChecksUnderLoadNoticeFlaws(t *testing.T) {
	restart := func(moves bool) func(c *cluster) {
		return func(c *cluster) {
			c.load.begin()
			for range 3 {
				time.Sleep(time.Second)
				c.restart(2, false, moves, 20*time.Millisecond) // Restart the last replica, because the other replicas dial it.
				c.awaitSettled(8 * time.Second)
				c.load.endFaults()
				if c.hasFailed() {
					return
				}
			}
			time.Sleep(time.Second)
		}
	}
	for _, test := range []struct {
		name     string
		flaw     flaw.Flaw
		scenario func(c *cluster)
	}{
		// Gossip stops contacting members that have been dead for 30 seconds, so the sides of a longer split never find each other
		// without rejoining.
		{"replicas do not rejoin after a long split", flaw.NoRejoin, func(c *cluster) {
			c.splitAndHeal(2, 40*time.Second)
			c.load.endFaults()
			time.Sleep(time.Second)
		}},
		// With a reused member name, the other replicas mistake the restarted replica for its previous process.
		{"a member name is reused at the same address", flaw.ReusedName, restart(false)},
		// With a reused member name, the other replicas see a name conflict with the replica's previous process.
		{"a member name is reused at another address", flaw.ReusedName, restart(true)},
		// The scenario replaces every member, so that the rotation is certain to get a new owner.
		{"a new owner restarts the rotation", flaw.RotationReset, func(c *cluster) {
			c.load.begin()
			for old := range 3 {
				c.start(3 + old)
				c.awaitSettled(5 * time.Second)
				time.Sleep(time.Second)
				c.drain(old)
				c.awaitSettled(5 * time.Second)
				c.load.endFaults()
				time.Sleep(time.Second)
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			three := setup{routers: 3, added: 3}
			three.run(t, test.scenario)
			flaw.Plant(t, test.flaw)
			const maxRuns = 10 // Goroutine scheduling varies, so a single run may not expose the flaw.
			for i := range maxRuns {
				failures := three.failures(t, 1, test.scenario)
				if len(failures) > 0 {
					t.Logf("detected in run %d: %s", i+1, failures[0])
					return
				}
			}
			t.Errorf("no check detected the flaw in %d runs", maxRuns)
		})
	}
}

// The founding check detects the flaw that replicas begin to serve with whichever peers they happen to find.
func TestFoundingNoticesFlaw(t *testing.T) {
	flaw.Plant(t, flaw.ServesBeforeDiscovery)
	for seed := uint64(1); seed <= 20; seed++ {
		if k := runFounding(t, seed); len(k.failed) > 0 {
			t.Logf("noticed with %v", k)
			return
		}
	}
	t.Error("no check detected the flaw with 20 seeds")
}

func TestCheckOfOrderNoticesFlaw(t *testing.T) {
	flaw.Plant(t, flaw.NoCrossPathOrdering)
	failures := setup{routers: 3}.failures(t, 1, callInOrder)
	if len(failures) == 0 || !strings.Contains(failures[0], "came after call") {
		t.Errorf("without order markers, the failures are %q, want calls out of order", failures)
	}
}
