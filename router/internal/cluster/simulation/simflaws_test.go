//go:build flaws

package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// The judge detects each disabled mechanism behind the guarantees. This shows that the judge does not allow too many exceptions.
func TestSimulationNoticesEachPlantedFlawInTheClusterProtocol(t *testing.T) {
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
			if _, noticed := firstFailingSeed(t, c.first, min(c.seeds, 3), c.with); noticed != nil {
				t.Fatalf("the run fails even without the flaw: %v", noticed)
			}
			flaw.Plant(t, c.flaw)
			seed, noticed := firstFailingSeed(t, c.first, c.seeds, c.with)
			if noticed == nil {
				t.Fatalf("none of %d seeds failed with the flaw, want a violation", c.seeds)
			}
			t.Logf("seed %d: %v", seed, noticed)
		})
	}
}

// firstFailingSeed runs seeds until one fails.
func firstFailingSeed(t *testing.T, first, seeds uint64, with simOption) (uint64, error) {
	for seed := first; seed < first+seeds; seed++ {
		w := runCalls(t, seed, with)
		if w.net.failed != nil {
			return seed, w.net.failed
		}
	}
	return 0, nil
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

func TestPlantedFlawMakesTwoRoutersChooseTheCalleesOfOneProcedureAfterOneWasFrozen(t *testing.T) {
	flaw.Plant(t, flaw.NoOwnershipCheck)
	w := watchSlot(0)
	pauseForThreeSeconds(w.n)
	if w.run(7 * time.Second); w.both == 0 {
		t.Error("no sample shows two owners although the resumed owner skips its ownership check, want at least one")
	}
}

func TestSimulationNoticesAPlantedFlawThatMakesRoutersAnnounceAScaleUpLate(t *testing.T) {
	flaw.Plant(t, flaw.EarlyLinkCheck)
	for seed := range uint64(200) {
		w := runResizingWithFaults(seed)
		if w.net.failed == nil {
			continue
		}
		t.Logf("seed %d: %v", seed, w.net.failed)
		flaw.Remove()
		sound := runResizingWithFaults(seed)
		if sound.net.failed != nil {
			t.Errorf("the run fails even without the flaw: %v", sound.net.failed)
		}
		return
	}
	t.Error("no seed failed with the flaw EarlyLinkCheck, want a violation")
}

func TestSimulationNoticesEachPlantedFlawInFailover(t *testing.T) {
	for name, planted := range map[string]flaw.Flaw{
		"an instance stays active after it has lost its majority":          flaw.EndlessTerm,
		"routers vote for a candidate although another instance is active": flaw.VoteDespiteActiveCallee,
	} {
		t.Run(name, func(t *testing.T) {
			expectViolation(t, "both get calls", planted, 200, simFaults{split: 4 * time.Second, oneWay: 700 * time.Millisecond, slow: time.Second})
		})
	}
}

func TestSimulationNoticesEachPlantedFlawInServiceElections(t *testing.T) {
	for failure, planted := range map[string]flaw.Flaw{"both get calls of the service": flaw.SplitService, "has the lease": flaw.IgnoredLease} {
		t.Run(failure, func(t *testing.T) { expectViolation(t, failure, planted, 50, simFaults{split: 4 * time.Second}) })
	}
}

// expectViolation checks that a planted flaw makes one of the first seeds of runFailover fail with a message that contains want.
func expectViolation(t *testing.T, want string, planted flaw.Flaw, seeds uint64, faults simFaults) {
	flaw.Plant(t, planted)
	for seed := range seeds {
		err := runFailover(seed, withMajorityPolicy(faults)).net.failed
		if err != nil && strings.Contains(err.Error(), want) {
			t.Logf("seed %d: %v", seed, err)
			return
		}
	}
	t.Errorf("none of %d seeds failed with %q, want that violation", seeds, want)
}

func TestSimulationNoticesEachPlantedFlawOfMajority(t *testing.T) {
	for name, c := range map[string]struct {
		flaw flaw.Flaw
		run  simRun
		want string
	}{
		"a replaced callee serves when its router returns": {flaw.ServesWithStaleLists, runReplacedCallees, "beside its successor"},
		"starved routers choose no callees":                {flaw.StarvedOwnerStops, starvedRotation(withMajorityPolicy), "want all answered"},
		"pools wait for a killed router":                   {flaw.AwaitsExitedOwner, runKilledRouter, "want a result within"},
		"a router without links is replaced at once":       {flaw.ReplacesLiveOwner, runLostLinks, "P2"},
		"the callee of a pool stays in a minority":         {flaw.PoolStaysInMinority, runPoolInMinority, "sends its callee away"},
		"a short outage scatters parked calls":             {flaw.ScattersParkedCalls, runSteadyCallers, "P7"},
		"a relayed link sorts calls by procedure":          {flaw.UnorderedAfterOutage, runSteadyCallers, "P7"},
	} {
		t.Run(name, func(t *testing.T) {
			flaw.Plant(t, c.flaw)
			const seeds = 200
			for seed := range uint64(seeds) {
				err := c.run(t, seed).net.failed
				if err != nil && strings.Contains(err.Error(), c.want) {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("none of %d seeds failed with %q, want that violation", seeds, c.want)
		})
	}
}
