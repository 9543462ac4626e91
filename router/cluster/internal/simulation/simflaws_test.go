package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// What keeps the promises is switched off, one mechanism at a time: the judge must notice each.
// A judge that excuses too much would not.
func TestSimulationNoticesFlaws(t *testing.T) {
	needFlaws(t)
	t.Parallel()
	for _, c := range []struct {
		name  string
		flaw  registry.Flaw
		first uint64 // a seed that shows it, or one shortly before
		seeds uint64 // how many are tried
		with  simOption
	}{
		{"the turns of replaced owners are taken", registry.FlawNoFence, 8, 100, available(simTrouble{flap: time.Second, oneWay: time.Second, slow: time.Second})},
		{"a new owner begins the rotation anew", registry.FlawRotationReset, 1, 5, troubled(simTrouble{crash: time.Second, join: time.Second})},
		{"a gap in a list is not filled", registry.FlawNoPull, 1, 5, lossy},
		{"members that were lost are not looked for", registry.FlawNoRejoin, 1, 5, troubled(simTrouble{split: time.Second})},
		{"a member comes back under its name", registry.FlawReusedName, 1, 20, troubled(simTrouble{crash: time.Second})},
		{"REGISTERED does not wait", registry.FlawNoAcks, 1, 5, troubled(simTrouble{sever: time.Second})},
		{"an owner in the minority goes on", registry.FlawNoLease, 1, 20, majority(simTrouble{split: 2 * time.Second})},
		{"two callees of a single procedure stay", registry.FlawNoRevocation, 1, 20, available(simTrouble{split: 2 * time.Second})},
		{"a member is given up although others reach it", registry.FlawNoWitness, 1, 20, available(simTrouble{oneWay: 500 * time.Millisecond})},
		{"calls on different paths overtake each other", registry.FlawNoMarks, 1, 5, available(simTrouble{})},
		{"an ejected callee gets no more calls", registry.FlawNoReadmission, 1, 5, failing},
		{"other members do not know that a callee is ejected", registry.FlawSecretEjection, 1, 5, failing},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if _, noticed := simFlaw(t, registry.FlawNone, c.first, min(c.seeds, 3), c.with); noticed != nil {
				t.Fatalf("without the flaw: %v", noticed)
			}
			seed, noticed := simFlaw(t, c.flaw, c.first, c.seeds, c.with)
			if noticed == nil {
				t.Fatalf("not noticed in %d seeds", c.seeds)
			}
			t.Logf("seed %d: %v", seed, noticed)
		})
	}
}

// simFlaw runs seeds with a flaw until one fails.
func simFlaw(t *testing.T, f registry.Flaw, first, seeds uint64, with simOption) (uint64, error) {
	for seed := first; seed < first+seeds; seed++ {
		w := newSimWorld(seed, with, func(w *simWorld) { w.net.flaw = f })
		if w.play(t); w.net.failed != nil {
			return seed, w.net.failed
		}
	}
	return 0, nil
}

// troubled has these faults and no others, on clocks that are right.
func troubled(trouble simTrouble) simOption {
	return func(w *simWorld) { w.trouble, w.net.skew = trouble, 0 }
}

func available(trouble simTrouble) simOption {
	return func(w *simWorld) {
		troubled(trouble)(w)
		w.net.quorum = 0
	}
}

func majority(trouble simTrouble) simOption {
	return func(w *simWorld) {
		troubled(trouble)(w)
		w.net.quorum = w.size
	}
}

// failing has no trouble but callees that fail.
func failing(w *simWorld) {
	available(simTrouble{})(w)
	withOutliers(w)
}

// lossy loses changes of lists now and then, although links stand. That is not what TCP does, and the
// promises do not hold while it lasts; but what gossip says of the versions must mend the lists.
func lossy(w *simWorld) {
	troubled(simTrouble{})(w)
	w.net.loses = 20_000
	w.net.heeds = func(failure string) bool { return strings.Contains(failure, "P1: after quiet") }
}

// needFlaws skips a test that sets a flaw unless flaws are compiled in. make test-flaws runs
// the tests that have Flaw in their name with the tag.
func needFlaws(t *testing.T) {
	t.Helper()
	if !registry.FlawNoFence.Is(registry.FlawNoFence) {
		t.Skip("needs -tags flaws")
	}
}
