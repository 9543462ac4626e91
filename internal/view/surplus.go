package view

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// SurplusRisks returns one risk if a router reports routers for which replicas has no room. States has the routers that
// responded, by name. All calls are served meanwhile, so status --check does not count it.
func SurplusRisks(states map[string]*v1alpha1.RouterReplicaState) []Problem {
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
