package convert

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// In Bondy, all grants that match a URI add up. In a WampRealm, only the most specific permission applies. So each converted
// permission gets the actions of all grants that cover it, and overlapping wildcards get an extra permission for their
// shared URIs. No permission then allows more than Bondy does on any of its URIs, so omitting one is always safe.

// maxPermissions is how many permissions a role of a WampRealm may have.
const maxPermissions = 128

// bondyPattern converts the uri and match of a Bondy grant to a permission's pattern. If match is empty, it is inferred from
// the form of the URI, as in Bondy.
func bondyPattern(uri, match string) (string, v1alpha1.PatternMatch) {
	hasEmpty := slices.Contains(strings.Split(uri, "."), "")
	switch {
	case uri == "*" || uri == "" && match == "":
		return "", v1alpha1.PatternPrefix
	case match == "" && hasEmpty:
		return uri, v1alpha1.PatternWildcard
	case match == "" || match == string(v1alpha1.PatternWildcard) && !hasEmpty:
		return uri, v1alpha1.PatternExact
	}
	return uri, v1alpha1.PatternMatch(match)
}

// alignPrefixes replaces each prefix such as "a.b" with the prefix "a.b." and, at the end of the list, the exact URI "a.b".
// Some Bondy releases match prefixes by whole components and others as text. The file names no release, so the narrower
// meaning is used.
func alignPrefixes(r *realm, all []grant) []grant {
	var patterns, ends []grant
	for _, g := range all {
		if g.match == v1alpha1.PatternPrefix && g.uri != "" && !strings.HasSuffix(g.uri, ".") {
			r.warn("spec.roles", "The prefix %q covers that URI and those below %q. Some releases of Bondy also allowed %q: remove the dot if you need that.", g.uri, g.uri+".", g.uri+"s")
			ends = append(ends, grant{uri: g.uri, match: v1alpha1.PatternExact, actions: g.actions})
			g.uri += "."
		}
		patterns = append(patterns, g)
	}
	return append(patterns, ends...)
}

// mergeGrants returns one grant for each pattern, with the union of the actions allowed on it. It appends grants for the
// overlaps of wildcards. Their number can grow exponentially, so it stops adding them beyond maxPermissions.
func mergeGrants(all []grant) []grant {
	var sums []grant
	add := func(uri string, match v1alpha1.PatternMatch) {
		if slices.ContainsFunc(sums, func(other grant) bool { return other.uri == uri && other.match == match }) {
			return
		}
		sum := grant{uri: uri, match: match}
		for _, g := range all {
			if g.covers(sum) {
				sum.actions = append(sum.actions, g.actions...)
			}
		}
		sum.actions = sortActions(sum.actions)
		sums = append(sums, sum)
	}
	for _, g := range all {
		add(g.uri, g.match)
	}
	for i := 0; i < len(sums) && len(sums) <= maxPermissions; i++ {
		for _, earlier := range sums[:i] {
			if uri, ok := overlap(earlier, sums[i]); ok && !slices.Equal(earlier.actions, sums[i].actions) {
				add(bondyPattern(uri, ""))
			}
		}
	}
	return sums
}

// overlap returns the pattern of the URIs that match both a and b. It returns false if there are none, or if either grant is
// not a wildcard.
func overlap(a, b grant) (string, bool) {
	shared := strings.Split(a.uri, ".")
	others := strings.Split(b.uri, ".")
	if a.match != v1alpha1.PatternWildcard || b.match != v1alpha1.PatternWildcard || len(shared) != len(others) {
		return "", false
	}
	for i, other := range others {
		if shared[i] == "" {
			shared[i] = other
		} else if other != "" && other != shared[i] {
			return "", false
		}
	}
	return strings.Join(shared, "."), true
}

// warnOfNarrowedWildcards warns if a role's prefix overlaps a wildcard that allows more actions. Bondy allows the union on
// the shared URIs. In a WampRealm only the prefix applies to them, and no permission can express the union.
// WampRealm.NarrowedPermissions reports the opposite case, in which a wildcard allows less than a prefix.
func warnOfNarrowedWildcards(r *realm, role string, sums []grant) {
	prefixes := slices.DeleteFunc(slices.Clone(sums), func(g grant) bool { return g.match != v1alpha1.PatternPrefix })
	slices.SortStableFunc(prefixes, func(a, b grant) int { return len(b.uri) - len(a.uri) })
	for _, wildcard := range sums {
		if wildcard.match != v1alpha1.PatternWildcard {
			continue
		}
		for _, prefix := range prefixes {
			var lost []string
			for _, action := range wildcard.actions {
				if !slices.Contains(prefix.actions, action) {
					lost = append(lost, string(action))
				}
			}
			if lost != nil && v1alpha1.PrefixMeetsWildcard(prefix.uri, wildcard.uri) {
				r.warn("spec.roles", "Differs from Bondy, where permissions add up: role %s: the prefix %q takes away %s from what the wildcard %q allows. List those URIs.",
					role, prefix.uri, strings.Join(lost, ", "), wildcard.uri)
			}
			if prefix.covers(wildcard) {
				break // no shorter prefix applies to any of the wildcard's URIs
			}
		}
	}
}
