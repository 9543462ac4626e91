//go:build flaws

package tenure

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

func TestSearchWithRandomFaultsFindsEachPlantedFlaw(t *testing.T) {
	const maxSeeds = 100_000
	for name, planted := range map[string]flaw.Flaw{
		"routers vote although another instance is active":                            flaw.VoteDespiteActiveCallee,
		"an instance stays active after losing its majority":                          flaw.EndlessTerm,
		"a new instance does not wait for the old lease":                              flaw.IgnoredLease,
		"elections with common procedures ignore each other":                          flaw.NoElectionOverlapCheck,
		"voting routers do not tell the candidate about unexpired leases":             flaw.NoLeaseForwarding,
		"a lease is granted before a majority has confirmed it":                       flaw.UnconfirmedLease,
		"a candidate keeps a term that is not the largest":                            flaw.OldTerm,
		"a restarted router votes before the leases that it has forgotten expire":     flaw.ForgottenLease,
		"half of the routers count as a majority":                                     flaw.HalfIsMajority,
		"new votes count while the routers that elected the instance miss heartbeats": flaw.VoteWhileSuspended,
		"a scale-down reactivates an instance whose voters miss heartbeats":           flaw.ShrinkWhileSuspended,
	} {
		t.Run(name, func(t *testing.T) {
			flaw.Plant(t, planted)
			table := registry.New()
			for seed := range uint64(maxSeeds) {
				w := randomRun(table, seed, nil)
				if w.failure != "" {
					t.Logf("seed %d: %s", seed, w.failure)
					return
				}
			}
			t.Errorf("none of %d runs had a violation, want one for the planted flaw", maxSeeds)
		})
	}
}
