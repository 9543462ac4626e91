package cluster

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The judges of whole nodes notice when what they are there for is missing: the same scenario passes
// with it and fails without it.
func TestBubbleNoticesFlaws(t *testing.T) {
	needFlaws(t)
	t.Parallel()
	restart := func(moves bool) func(b *bubble) {
		return func(b *bubble) {
			b.load.begin()
			for range 3 {
				time.Sleep(time.Second)
				b.restart(b.nodes[2], false, moves, 20*time.Millisecond) // which the others dial
				b.settled(8 * time.Second)
				b.load.calm()
				if b.failedAlready() {
					return
				}
			}
			time.Sleep(time.Second)
		}
	}
	for _, test := range []struct {
		name string
		flaw registry.Flaw
		play func(b *bubble)
	}{
		// Members that have been dead for half a minute are told nothing any more, so that neither side of
		// a longer split hears of the other.
		{"no rejoin", registry.FlawNoRejoin, func(b *bubble) {
			b.splitAndHeal(2, 40*time.Second)
			b.load.calm()
			time.Sleep(time.Second)
		}},
		// The others take it for the one that was there.
		{"a name used again at the same address", registry.FlawReusedName, restart(false)},
		// The others take it for somebody else who uses the name.
		{"a name used again at another address", registry.FlawReusedName, restart(true)},
		// All members are replaced, and with them the owner.
		{"a new owner begins the rotation anew", registry.FlawRotationReset, func(b *bubble) {
			b.load.begin()
			for _, old := range b.live() {
				b.add()
				b.settled(5 * time.Second)
				time.Sleep(time.Second)
				b.load.trouble(old)
				b.leave(old)
				b.settled(5 * time.Second)
				b.load.calm()
				time.Sleep(time.Second)
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			inBubble(t, 3, test.play)
			if t.Failed() {
				return
			}
			const worlds = 10 // the same seed does not always show it
			for i, noticed := 1, ""; noticed == ""; i++ {
				if i > worlds {
					t.Fatalf("nobody noticed in %d worlds", worlds)
				}
				inFlawedBubble(t, 3, test.flaw, test.play, func(b *bubble) {
					if len(b.failed) > 0 {
						noticed = b.failed[0]
						t.Logf("noticed in world %d: %s", i, noticed)
					}
				})
			}
		})
	}
}

// needFlaws skips a test that sets a flaw unless flaws are compiled in. make test-flaws runs
// the tests that have Flaw in their name with the tag.
func needFlaws(t *testing.T) {
	t.Helper()
	if !registry.FlawNoFence.Is(registry.FlawNoFence) {
		t.Skip("needs -tags flaws")
	}
}
