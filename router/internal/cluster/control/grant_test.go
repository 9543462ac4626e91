package control

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A candidacy in a service is never granted with the policy roundrobin or random, even if an owner with outdated
// documents declares that policy. The list of candidates outlives the declaration. With such a policy, the list would
// then have no election, and its calls would carry no term.
func TestCandidacyIsNeverGrantedWithThePolicyOfAPool(t *testing.T) {
	t.Parallel()
	service := registry.ServiceKey("r", "s")
	candidacy := registry.RecordKey{Realm: service.Realm, Match: service.Match, URI: service.URI, Session: 1}
	grantedAs := map[registry.Policy]registry.Policy{
		registry.Single:     registry.Single,
		registry.First:      registry.First,
		registry.Last:       registry.Last,
		registry.RoundRobin: registry.First,
		registry.Random:     registry.First,
	}
	for declared, want := range grantedAs {
		for asked := range grantedAs {
			m := newStandaloneMachine(map[registry.ProcedureKey]registry.Declaration{service: {Invoke: declared, Override: true, Service: "s"}})
			g := m.decideGrant(nil, &registerRequest{Key: candidacy, Invoke: asked})
			if g.Error != "" || g.Invoke != want {
				t.Errorf("declared %s, asked for %s: granted %s with the error %q, want %s", declared, asked, g.Invoke, g.Error, want)
			}
		}
	}
}
