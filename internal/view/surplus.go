package view

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ExtraRouterRisks returns a warning if any router sees more routers, or higher ordinals, than the setting "replicas" allows.
// states maps the name of each responding router to its state. All calls are still served, so the warning does not fail
// `status --check`.
func ExtraRouterRisks(states map[string]*v1alpha1.RouterReplicaState) []Problem {
	for _, name := range slices.Sorted(maps.Keys(states)) {
		surplus := states[name].Surplus
		if surplus != "" {
			return []Problem{{
				Summary: "The routers that run do not match replicas",
				Text:    name + " reports that " + surplus + ". Run as many routers as replicas says. If they have numbers, begin with 0.",
			}}
		}
	}
	return nil
}
