//go:build flaws

package oracle

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

func TestOracleNoticesEachPlantedFlaw(t *testing.T) {
	for name, c := range map[string]struct {
		flaw     flaw.Flaw
		generate func(*majorityTrial) func()
		rule     string
	}{
		"a firewall feigns the exit of a router":  {flaw.TrustsResets, (*majorityTrial).rejectedRouter, "one rotation"},
		"a relayed link sorts calls by procedure": {flaw.UnorderedAfterOutage, (*majorityTrial).relayedLink, "order"},
	} {
		t.Run(name, func(t *testing.T) {
			flaw.Plant(t, c.flaw)
			const seeds = 10
			for seed := range uint64(seeds) {
				m := newMajorityTrial(seed)
				m.execute(t, c.generate(m))
				if found := m.run.findings[c.rule]; len(found) > 0 {
					t.Logf("seed %d: %d times: %s", seed, len(found), found[0])
					return
				}
			}
			t.Errorf("none of %d seeds broke the rule %q, want that violation", seeds, c.rule)
		})
	}
}
