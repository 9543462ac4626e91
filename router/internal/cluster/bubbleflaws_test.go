//go:build flaws

package cluster

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// The checks of the in-memory cluster detect a disabled mechanism: each scenario passes with the mechanism and fails
// without it.
func TestBubbleNoticesFlaws(t *testing.T) {
	restart := func(moves bool) func(b *bubble) {
		return func(b *bubble) {
			b.load.begin()
			for range 3 {
				time.Sleep(time.Second)
				b.restart(b.nodes[2], false, moves, 20*time.Millisecond) // Restart the last replica, because the other replicas dial it.
				b.awaitSettled(8 * time.Second)
				b.load.endFaults()
				if b.failedAlready() {
					return
				}
			}
			time.Sleep(time.Second)
		}
	}
	for _, test := range []struct {
		name     string
		flaw     flaw.Flaw
		scenario func(b *bubble)
	}{
		// Gossip stops contacting members that have been dead for 30 seconds, so the sides of a longer split never find each other
		// without rejoining.
		{"replicas do not rejoin after a long split", flaw.NoRejoin, func(b *bubble) {
			b.splitAndHeal(2, 40*time.Second)
			b.load.endFaults()
			time.Sleep(time.Second)
		}},
		// With a reused member name, the other replicas mistake the restarted replica for its previous process.
		{"a member name is reused at the same address", flaw.ReusedName, restart(false)},
		// With a reused member name, the other replicas see a name conflict with the replica's previous process.
		{"a member name is reused at another address", flaw.ReusedName, restart(true)},
		// The scenario replaces every member, so that the rotation is certain to get a new owner.
		{"a new owner restarts the rotation", flaw.RotationReset, func(b *bubble) {
			b.load.begin()
			for _, old := range b.live() {
				b.add()
				b.awaitSettled(5 * time.Second)
				time.Sleep(time.Second)
				b.load.beginFault(old)
				b.leave(old)
				b.awaitSettled(5 * time.Second)
				b.load.endFaults()
				time.Sleep(time.Second)
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			inBubble(t, 3, test.scenario)
			if t.Failed() {
				return
			}
			flaw.Plant(t, test.flaw)
			const maxRuns = 10 // Goroutine scheduling varies, so a single run may not expose the flaw.
			for i, noticed := 1, ""; noticed == ""; i++ {
				if i > maxRuns {
					t.Fatalf("no check detected the flaw in %d runs", maxRuns)
				}
				inJudgedBubble(t, 3, test.scenario, func(b *bubble) {
					if len(b.failed) > 0 {
						noticed = b.failed[0]
						t.Logf("detected in run %d: %s", i, noticed)
					}
				})
			}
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

func TestOrderNoticesFlaw(t *testing.T) {
	flaw.Plant(t, flaw.NoCrossPathOrdering)
	inJudgedBubble(t, 3, func(b *bubble) {
		if wrong, _ := b.callInOrder(3); len(wrong) == 0 {
			t.Error("all calls arrived in order without order markers, want some out of order")
		}
	}, func(*bubble) {})
}
