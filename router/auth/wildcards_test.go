package auth

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The indexed lookup finds the same wildcard permission as a linear scan. The generated URIs include empty components, because a
// subscriber's pattern is checked as a URI, and "-", which sorts before the dot.
func TestWildcardLookupFindsTheFirstMatchOfAScan(t *testing.T) {
	t.Parallel()
	matched := 0
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		uriOf := func(words ...string) string {
			components := make([]string, 1+random.IntN(4))
			for i := range components {
				components[i] = words[random.IntN(len(words))]
			}
			return strings.Join(components, ".")
		}
		var declared v1alpha1.Role
		for range random.IntN(40) {
			uri := uriOf("", "", "a", "a-b", "-", "{authid}", "{attribute:tenant}")
			declared.Permissions = append(declared.Permissions, v1alpha1.Permission{URI: uri, Match: v1alpha1.PatternWildcard})
		}
		shared := compileRole(&declared)
		for _, role := range []*Role{shared, shared.ForClient("a", nil), shared.ForClient("ann", permissions.ConstantAttributes("acme"))} {
			for range 50 {
				uri := uriOf("", "a", "a-b", "-", "ann", "acme", anyLiteral)
				var want *wildcardPermission
				at := slices.IndexFunc(role.wildcard, func(w wildcardPermission) bool { return pattern.Matches(wamp.Wildcard, w.uri, uri) })
				if at >= 0 {
					want = &role.wildcard[at]
					matched++
				}
				if got := role.byWildcard(uri); got != want {
					t.Fatalf("seed %d: the permission for %q is %v, want %v", seed, uri, got, want)
				}
			}
		}
	}
	if matched < 10_000 {
		t.Errorf("%d of the generated URIs match a permission, want at least 10,000", matched)
	}
}

func TestWildcardLookupAllocatesNothing(t *testing.T) {
	role := compileRole(&v1alpha1.Role{Permissions: []v1alpha1.Permission{{URI: "com.shop..get", Match: v1alpha1.PatternWildcard}}})
	if n := testing.AllocsPerRun(100, func() { role.Actions("com.shop.orders.get") }); n != 0 {
		t.Errorf("checking a URI allocates %v times, want 0", n)
	}
}
