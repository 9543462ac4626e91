package auth

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// AllowsPattern reports whether the role may perform action on every URI that the pattern matches, since the callee of a
// pattern receives the calls of all these URIs. The most specific permissions of each URI apply. So the action must be
// allowed by a permission that covers the whole pattern, and by all narrower permissions. URIs that begin with wamp. are
// ignored, because they cannot be registered. A nil Role allows nothing.
func (r *Role) AllowsPattern(action Action, match wamp.Match, uri string) bool {
	if match == wamp.Exact {
		return r.Allows(action, uri)
	}
	if r == nil {
		return false
	}
	if r.missingAttribute.forSomeValue(match, uri, func(filled *Role) bool { return !filled.AllowsPattern(action, match, uri) }) {
		return false
	}
	if r.withoutMeta != nil {
		r = r.withoutMeta
	}
	for permitted, allow := range r.exact {
		if allow&action == 0 && pattern.Matches(match, uri, permitted) {
			return false
		}
	}
	prefixes, wildcards := r.decideByPrefixes(action, match, uri), r.decideByWildcards(action, match, uri)
	if r.wildcardFirst && wildcards != undecided {
		return wildcards == allowed
	}
	return prefixes != refused && wildcards != refused && (prefixes == allowed || wildcards == allowed)
}

// patternDecision is the result of checking all URIs of a pattern against either the prefix or the wildcard permissions of a
// role.
type patternDecision uint8

const (
	// undecided means that no permission refuses the action, but none covers all URIs of the pattern.
	undecided patternDecision = iota
	allowed
	// refused means that the action is denied for at least one URI of the pattern.
	refused
)

// decide returns the decision of one permission on a pattern, after all more specific permissions have left it undecided.
// overlaps is true if the permission matches some URIs of the pattern, and covers if it matches all.
func decide(overlaps, covers, allows bool) patternDecision {
	switch {
	case (covers || overlaps) && !allows:
		return refused
	case covers:
		return allowed
	}
	return undecided
}

func (r *Role) decideByPrefixes(action Action, match wamp.Match, uri string) patternDecision {
	for i := range r.prefix {
		q := &r.prefix[i]
		var overlaps, covers bool
		if match == wamp.Prefix {
			covers = strings.HasPrefix(uri, q.uri)
			overlaps = strings.HasPrefix(q.uri, uri)
		} else {
			overlaps, covers = r.overlap(q.uri, uri), strings.HasPrefix(v1alpha1.LiteralHead(uri), q.uri)
		}
		if verdict := decide(overlaps, covers, q.allow&action != 0); verdict != undecided {
			return verdict
		}
	}
	return undecided
}

func (r *Role) decideByWildcards(action Action, match wamp.Match, uri string) patternDecision {
	if len(r.wildcard) == 0 {
		return undecided
	}
	components := strings.Split(uri, ".")
	for i := range r.wildcard {
		q := &r.wildcard[i]
		var overlaps, covers bool
		if match == wamp.Prefix {
			overlaps = r.overlap(uri, q.uri)
		} else {
			overlaps, covers = wildcardsOverlap(q.components, components)
		}
		if verdict := decide(overlaps, covers, q.allow&action != 0); verdict != undecided {
			return verdict
		}
	}
	return undecided
}

// overlap reports whether some URI begins with prefix, matches wildcard, and has no exact permission.
func (r *Role) overlap(prefix, wildcard string) bool {
	if !v1alpha1.PrefixMeetsWildcard(prefix, wildcard) {
		return false
	}
	whole := prefix[:strings.LastIndexByte(prefix, '.')+1]
	rest := strings.SplitN(wildcard, ".", strings.Count(whole, ".")+1)
	last := rest[len(rest)-1]
	if last == "" || last[0] == '.' || last[len(last)-1] == '.' || strings.Contains(last, "..") {
		return true // a wildcard component follows the prefix, so exact permissions cannot cover all matches
	}
	_, decided := r.exact[whole+last]
	return !decided
}

// wildcardsOverlap reports whether some URI matches both wildcard patterns, and whether pattern a matches every URI of
// pattern b.
func wildcardsOverlap(a, b []string) (meet, covers bool) {
	if len(a) != len(b) {
		return false, false
	}
	covers = true
	for i := range a {
		if a[i] != "" && b[i] != "" && a[i] != b[i] {
			return false, false
		}
		covers = covers && (a[i] == "" || a[i] == b[i])
	}
	return true, covers
}
