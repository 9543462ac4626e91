package v1alpha1

import (
	"fmt"
	"slices"
	"strings"
)

// NarrowedPermissions returns a warning for each prefix permission that an overlapping wildcard permission restricts. For a
// URI that matches both, only the actions that both list are allowed. The warnings are in the order of the roles. Call
// Default first.
func (r *WampRealm) NarrowedPermissions() (sentences []string) {
	if r.Spec.Dialect == DialectCrossbar { // there, a wildcard simply overrides a prefix
		return nil
	}
	for i := range r.Spec.Roles {
		role := &r.Spec.Roles[i]
		prefixes := rightsByPattern(role, PatternPrefix)
		slices.SortStableFunc(prefixes, func(a, b patternRights) int { return len(b.uri) - len(a.uri) })
		for _, wildcard := range rightsByPattern(role, PatternWildcard) {
			for _, prefix := range prefixes {
				if !PrefixMeetsWildcard(prefix.uri, wildcard.uri) {
					continue
				}
				if lost := prefix.without(wildcard); len(lost) > 0 {
					sentences = append(sentences, fmt.Sprintf(
						"role %s: the wildcard %q takes away %s from what the prefix %q allows, since where both match only what both allow is allowed",
						role.Name, wildcard.uri, strings.Join(lost, ", "), prefix.uri))
				}
				if strings.HasPrefix(LiteralHead(wildcard.uri), prefix.uri) {
					// This prefix covers the whole wildcard, so shorter prefixes never apply to the wildcard's URIs.
					break
				}
			}
		}
	}
	return sentences
}

// patternRights combines all of a role's permissions with the same URI pattern.
type patternRights struct {
	uri    string
	rights []string // the allowed actions and disclosure settings
}

// rightsByPattern groups a role's permissions with the given match policy by URI, in the order of their declaration.
func rightsByPattern(role *Role, match PatternMatch) (all []patternRights) {
	for i := range role.Permissions {
		p := &role.Permissions[i]
		if p.Match != match {
			continue
		}
		at := slices.IndexFunc(all, func(g patternRights) bool { return g.uri == p.URI })
		if at < 0 {
			at = len(all)
			all = append(all, patternRights{uri: p.URI})
		}
		for _, action := range p.Allow {
			all[at].rights = append(all[at].rights, string(action))
			if p.Disclose == DiscloseAlways && (action == ActionCall || action == ActionPublish) {
				all[at].rights = append(all[at].rights, "disclose: Always of "+string(action))
			}
		}
	}
	return all
}

// without returns the actions and disclosure settings that r has and other lacks.
func (r patternRights) without(other patternRights) (lost []string) {
	for _, what := range r.rights {
		of, named := strings.CutPrefix(what, "disclose: Always of ")
		switch {
		case slices.Contains(other.rights, what) || slices.Contains(lost, what):
		case named && !slices.Contains(other.rights, of): // the loss of the action itself is reported instead
		default:
			lost = append(lost, what)
		}
	}
	return lost
}

// PrefixMeetsWildcard reports whether some URI begins with the prefix and matches the wildcard pattern.
func PrefixMeetsWildcard(prefix, wildcard string) bool {
	for {
		component, rest, more := strings.Cut(prefix, ".")
		want, others, further := strings.Cut(wildcard, ".")
		switch {
		case more && want != "" && want != component:
			return false
		case !more:
			return want == "" || strings.HasPrefix(want, component)
		case !further:
			return false // the prefix has more components
		}
		prefix, wildcard = rest, others
	}
}

// LiteralHead returns the part of a wildcard pattern before its first empty component. Every matching URI begins with it.
func LiteralHead(wildcard string) string {
	if strings.HasPrefix(wildcard, ".") {
		return ""
	}
	if i := strings.Index(wildcard, ".."); i >= 0 {
		return wildcard[:i+1]
	}
	return wildcard
}
