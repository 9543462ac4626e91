package auth

import (
	"math/rand/v2"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A pattern is allowed exactly when each URI that it matches is allowed. A client therefore cannot use a pattern
// to register a URI that is forbidden to it.
func TestPatternIsAllowedWhenAllItMatchesIs(t *testing.T) {
	words := []string{"a", "b", "ab"}
	// The slice all holds URIs of up to four components, which is one more than any pattern has. Components such as "ax" match a
	// prefix pattern without being equal to its last component.
	var all []string
	for level := []string{""}; len(strings.Split(level[0], ".")) < 5; {
		var next []string
		for _, head := range level {
			for _, w := range []string{"a", "b", "ab", "ax", "bx", "abx"} {
				next = append(next, strings.TrimPrefix(head+"."+w, "."))
			}
		}
		all = append(all, next...)
		if level = next; strings.Count(level[0], ".") == 3 {
			break
		}
	}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 7))
		some := func(match v1alpha1.PatternMatch) string {
			var parts []string
			for range 1 + random.IntN(3) {
				parts = append(parts, words[random.IntN(len(words))])
			}
			switch match {
			case v1alpha1.PatternWildcard:
				parts[random.IntN(len(parts))] = ""
			case v1alpha1.PatternPrefix:
				if random.IntN(3) == 0 {
					return strings.Join(parts, ".") + "."
				}
			}
			return strings.Join(parts, ".")
		}
		matches := []v1alpha1.PatternMatch{v1alpha1.PatternExact, v1alpha1.PatternPrefix, v1alpha1.PatternWildcard}
		spec := v1alpha1.Role{Name: "r"}
		for range random.IntN(5) {
			p := v1alpha1.Permission{Match: matches[random.IntN(3)], Allow: []v1alpha1.Action{v1alpha1.ActionRegister}}
			if random.IntN(3) == 0 {
				p.Allow = []v1alpha1.Action{v1alpha1.ActionCall}
			}
			p.URI = some(p.Match)
			spec.Permissions = append(spec.Permissions, p)
		}
		if random.IntN(2) == 0 {
			spec.Permissions = append(spec.Permissions, v1alpha1.Permission{Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionRegister}})
		}
		role := compileRole(&spec)
		role.setWildcardFirst(random.IntN(2) == 0)
		match := wamp.Prefix
		uri := some(v1alpha1.PatternPrefix)
		if random.IntN(2) == 0 {
			match, uri = wamp.Wildcard, some(v1alpha1.PatternWildcard)
		}
		want := true
		for _, one := range all {
			want = want && (!pattern.Matches(match, uri, one) || role.Allows(Register, one))
		}
		got := role.AllowsPattern(Register, match, uri)
		if got && !want {
			t.Fatalf("seed %d: %v %q is allowed although it matches a forbidden URI: %+v", seed, match, uri, spec.Permissions)
		}
		// The pattern also matches URIs that were not generated, which need a permission too. A refusal is therefore known to be
		// wrong only if the role has a permission that covers every URI.
		if last := len(spec.Permissions) - 1; !got && want && last >= 0 && spec.Permissions[last].URI == "" {
			t.Fatalf("seed %d: %v %q is refused although every matching URI is allowed: %+v", seed, match, uri, spec.Permissions)
		}
	}
}

// A pattern with a million components is checked correctly, without overflowing the stack.
func TestLongPatterns(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(4 << 20)) // exceeding this limit crashes the process
	register := []v1alpha1.Action{v1alpha1.ActionRegister}
	role := compileRole(&v1alpha1.Role{Permissions: []v1alpha1.Permission{
		{URI: "com.example.", Match: v1alpha1.PatternPrefix, Allow: register},
		{URI: "com..add", Match: v1alpha1.PatternWildcard, Allow: register},
	}})
	dots := strings.Repeat(".", 1_000_000)
	for _, match := range []wamp.Match{wamp.Exact, wamp.Prefix, wamp.Wildcard} {
		if !role.AllowsPattern(Register, match, "com.example.x"+dots) {
			t.Errorf("%s: a long pattern within the permitted prefix is refused, want it allowed", match)
		}
		if role.AllowsPattern(Register, match, "org"+dots) {
			t.Errorf("%s: a long pattern outside the permissions is allowed, want it refused", match)
		}
	}
}
