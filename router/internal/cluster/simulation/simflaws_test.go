package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/flaw"
)

// The judge detects each disabled mechanism behind the guarantees. This shows that the judge does not allow too many exceptions.
func TestSimulationNoticesEachPlantedFlawInTheClusterProtocol(t *testing.T) {
	needFlaws(t)
	t.Parallel()
	for _, c := range []struct {
		name  string
		flaw  flaw.Flaw
		first uint64 // a seed that exposes the flaw, or one shortly before it
		seeds uint64 // the number of seeds to try
		with  simOption
	}{
		{
			"calls are accepted from a replaced router that may no longer choose the callees",
			flaw.NoFence, 8, 100, withAllSidesPolicy(simFaults{flap: time.Second, oneWay: time.Second, slow: time.Second}),
		},
		{"round robin restarts when another router takes over the procedure", flaw.RotationReset, 1, 5, withFaults(simFaults{crash: time.Second, join: time.Second})},
		{"lost changes of a router's registrations are not fetched again", flaw.NoListFetch, 1, 5, withLostListChanges},
		{"routers do not reconnect after a split", flaw.NoRejoin, 1, 5, withFaults(simFaults{split: time.Second})},
		{"a restarted router reuses its former identity", flaw.ReusedName, 1, 20, withFaults(simFaults{crash: time.Second})},
		{"REGISTERED does not wait for the other routers", flaw.NoAcks, 1, 5, withFaults(simFaults{sever: time.Second})},
		{"a router in the minority of a split keeps choosing callees", flaw.NoLease, 1, 20, withMajorityPolicy(simFaults{split: 2 * time.Second})},
		{"a second callee of a procedure with invoke single stays registered", flaw.NoRevocation, 1, 20, withAllSidesPolicy(simFaults{split: 2 * time.Second})},
		{"a router is declared dead although others reach it", flaw.LostDespiteLink, 1, 20, withAllSidesPolicy(simFaults{oneWay: 500 * time.Millisecond})},
		{"calls on different paths overtake each other", flaw.NoCrossPathOrdering, 1, 5, withAllSidesPolicy(simFaults{})},
		{"an ejected callee is never readmitted", flaw.NoReadmission, 1, 5, withFailingCallees},
		{"other routers are not told that a callee is ejected", flaw.EjectionNotReplicated, 1, 5, withFailingCallees},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if _, noticed := firstFailingSeed(t, flaw.None, c.first, min(c.seeds, 3), c.with); noticed != nil {
				t.Fatalf("the run fails even without the flaw: %v", noticed)
			}
			seed, noticed := firstFailingSeed(t, c.flaw, c.first, c.seeds, c.with)
			if noticed == nil {
				t.Fatalf("none of %d seeds failed with the flaw, want a violation", c.seeds)
			}
			t.Logf("seed %d: %v", seed, noticed)
		})
	}
}

// firstFailingSeed runs seeds with a flaw until one fails.
func firstFailingSeed(t *testing.T, f flaw.Flaw, first, seeds uint64, with simOption) (uint64, error) {
	for seed := first; seed < first+seeds; seed++ {
		w := runCalls(t, seed, with, func(w *simCluster) { w.net.flaw = f })
		if w.net.failed != nil {
			return seed, w.net.failed
		}
	}
	return 0, nil
}

// withFaults returns a simOption with only the given faults, and without clock skew.
func withFaults(faults simFaults) simOption {
	return func(w *simCluster) { w.faults, w.net.skew = faults, 0 }
}

func withAllSidesPolicy(faults simFaults) simOption {
	return func(w *simCluster) {
		withFaults(faults)(w)
		w.net.quorum = 0
	}
}

func withMajorityPolicy(faults simFaults) simOption {
	return func(w *simCluster) {
		withFaults(faults)(w)
		w.net.quorum = w.size
	}
}

// withFailingCallees is a simOption whose only fault is callees that fail calls.
func withFailingCallees(w *simCluster) {
	withAllSidesPolicy(simFaults{})(w)
	withOutliers(w)
}

// withLostListChanges is a simOption that drops some list changes although the links are up. TCP does not do that, and the guarantees
// do not hold meanwhile. But the list versions in gossip must repair the lists afterwards.
func withLostListChanges(w *simCluster) {
	withFaults(simFaults{})(w)
	w.net.loses = 20_000
	w.net.countsFailure = func(failure string) bool { return strings.Contains(failure, "P1: after the quiet phase") }
}

// needFlaws skips the test unless it is built with the tag flaws. make test-flaws sets the tag, and runs the tests with Flaw in their
// name.
func needFlaws(t *testing.T) {
	t.Helper()
	if !flaw.NoFence.Is(flaw.NoFence) {
		t.Skip("needs -tags flaws")
	}
}
