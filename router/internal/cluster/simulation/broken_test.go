package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// TestSimulationOfBrokenNetworksKeepsAllGuarantees adds the faults of simbroken_test.go, and other values of linkTimeout, to the seeds of the
// simulations of calls and of failover.
func TestSimulationOfBrokenNetworksKeepsAllGuarantees(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 0, 2, 25)
	for name, given := range map[string][]simOption{"default link timeout": {withBrokenNetwork}, "random link timeouts": {withBrokenNetwork, withLinkTimeouts}} {
		t.Run("calls,"+name, func(t *testing.T) {
			eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
				return runCalls(t, seed, slices.Concat(options, given)...)
			})
		})
		t.Run("failover,"+name, func(t *testing.T) {
			eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
				return runFailover(seed, slices.Concat(options, given)...).simCluster
			})
		})
	}
}

// These seeds have coincidences that the gate's seeds lack.
func TestQueuesSurviveRareCoincidences(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, c := range map[string]struct {
		seed  uint64
		given []simOption
	}{
		"a routing pass takes a whole step while a credit request is due": {9800032, []simOption{withBrokenNetwork, withLinkTimeouts}},
		"calls wait for the standby of a callee that is still listed":     {9800190, []simOption{withBrokenNetwork}},
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, []uint64{c.seed}, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
				return runCalls(t, seed, slices.Concat(options, c.given)...)
			})
		})
	}
}

func TestSimulationNoticesUnansweredCallsIfRoutersKeepDeadConnections(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for seed := range uint64(20) {
		w := newSimCluster(seed, withAllSidesPolicy(simFaults{stop: time.Second}))
		w.size = 3
		w.net.keepsDeadConnections = true
		w.net.lateNotice = time.Second + simDeadConnectionAfter
		w.net.countsFailure = func(failure string) bool { return strings.HasPrefix(failure, "P5") }
		w.run(t)
		if w.net.failed != nil {
			t.Log(w.describeFailure())
			return
		}
	}
	t.Error("no seed violated P5 although routers keep dead connections, want a violation")
}
