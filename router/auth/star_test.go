package auth

import (
	"math/rand/v2"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestStarIsAPatternOnlyInARestriction(t *testing.T) {
	t.Parallel()
	shop := allow(v1alpha1.PatternPrefix, "com.shop.", v1alpha1.ActionCall)
	for _, restriction := range []v1alpha1.Permission{
		allow(v1alpha1.PatternExact, "com.shop.admin.*"),
		allow(v1alpha1.PatternPrefix, "com.shop.admin*"),
		allow(v1alpha1.PatternExact, "com.shop.*.wipe"),
		allow(v1alpha1.PatternWildcard, "com.shop.admin.*"),
	} {
		role := realm("guest", shop, restriction, allow(v1alpha1.PatternExact, "org.*", v1alpha1.ActionCall)).Role("guest")
		for uri, want := range map[string]bool{"com.shop.admin.wipe": false, "com.shop.cart.add": true, "org.add": false} {
			if got := role.Allows(Call, uri); got != want {
				t.Errorf("with %+v, Allows(%s) = %t, want %t", restriction, uri, got, want)
			}
		}
	}
}

func TestStarOfARestrictionNeverWidensAccess(t *testing.T) {
	t.Parallel()
	uris := allURIs("a", "b", "*")
	for _, seed := range testrun.Seeds(t, 500, 500, 20_000) {
		random := rand.New(rand.NewPCG(seed, 0))
		var declared v1alpha1.Role
		for range 5 {
			p := randomPermission(random, "a", "b", "*", permissions.Placeholder)
			p.Allow = pick(random, nil, p.Allow)
			declared.Permissions = append(declared.Permissions, p)
		}
		literal := compileRole(&declared)
		literal.setWildcardFirst(seed%2 == 0)
		served := compileRole(new(permissions.EffectiveRole(declared)))
		served.setWildcardFirst(seed%2 == 0)
		literal = literal.ForClient("b", nil)
		served = served.ForClient("b", nil)
		for _, uri := range uris {
			if served.Actions(uri)&^literal.Actions(uri) != 0 {
				t.Fatalf("%v: the stars allow more on %s\n%s", declared.Permissions, uri, testrun.Replay(t, seed))
			}
		}
	}
}
