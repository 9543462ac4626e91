//go:build flaws

package election

import (
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

func TestSearchOfAllEventOrdersFindsEachPlantedFlaw(t *testing.T) {
	planted := []flaw.Flaw{flaw.EndlessTerm, flaw.VoteDespiteActiveCallee, flaw.IgnoredLease}
	for f := flaw.StaleLeaseRequest; f <= flaw.NoSuspension; f++ {
		planted = append(planted, f)
	}
	for _, f := range planted {
		scenarios := slices.DeleteFunc(gateScenarios(), func(s *scenario) bool { return !slices.Contains(s.finds, f) })
		if len(scenarios) == 0 {
			t.Errorf("no scenario finds flaw %d", f)
		}
		for _, s := range scenarios {
			t.Run(fmt.Sprintf("flaw %d,%v", f, s), func(t *testing.T) {
				flaw.Plant(t, f)
				search := newSearch(s)
				trace := search.run()
				if trace == "" {
					t.Fatalf("the search found no violation in %d states, want one for the planted flaw", len(search.seen))
				}
				t.Logf("found after %d states:\n%s", len(search.seen), trace)
			})
		}
	}
}
