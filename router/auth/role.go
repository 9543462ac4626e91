package auth

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
)

// Role is a compiled set of permissions. It does not change.
//
// An exact permission decides alone. Otherwise the longest matching prefix and the most specific matching wildcard pattern
// decide. The most specific pattern has the most components before its first empty one; more literal components break a tie.
// If both a prefix and a wildcard pattern match, both must allow the action. So a narrow permission can restrict a wide one.
// Permissions with the same pattern are combined.
type Role struct {
	Name     string
	trust    *int32
	exact    map[string]Action
	prefix   []prefixPermission   // longest first
	wildcard []wildcardPermission // most specific first
	// wildcardShapes has the shapes of the wildcard permissions, including those in templated. So the copies that ForClient
	// makes share it.
	wildcardShapes wildcardShapes
	// wildcardFirst is true if a matching wildcard permission overrides prefix permissions, as in Crossbar.io.
	wildcardFirst bool

	authorizer *Authorizer // asked if no permission matches; may be nil
	// lostAuthorizer is true if the role declares an authorizer that it may not use; see permissions.ApplyGrants.
	lostAuthorizer bool

	// templated lists the permissions with placeholders, such as {authid}. They grant nothing until ForClient expands them.
	templated []v1alpha1.Permission
	dotRule   permissions.DotRule
	// missingAttribute restricts the role for a client that has no value for the placeholder {attribute:NAME} in its
	// permissions. It is nil if no such placeholder is left.
	missingAttribute *missingAttributeRules

	// withoutMeta is this role without its permissions on wamp.* URIs, or nil if it has none. Registrations of patterns are
	// checked against it.
	withoutMeta *Role
}

type prefixPermission struct {
	uri   string
	allow Action
}

type wildcardPermission struct {
	uri             string
	components      []string // "" matches any component
	leadingLiterals int      // number of components before the first wildcard
	literal         int      // total number of literal components
	allow           Action
}

func compileRole(r *v1alpha1.Role) *Role {
	exact, prefixes, wildcards := map[string]Action{}, map[string]Action{}, map[string]Action{}
	var own []v1alpha1.Permission
	for i := range r.Permissions {
		p := &r.Permissions[i]
		if permissions.HasPlaceholder(*p) {
			own = append(own, *p)
			continue
		}
		switch p.Match {
		case v1alpha1.PatternPrefix:
			prefixes[p.URI] |= actions(p)
		case v1alpha1.PatternWildcard:
			wildcards[p.URI] |= actions(p)
		default:
			exact[p.URI] |= actions(p)
		}
	}
	role := &Role{Name: r.Name, trust: r.TrustLevel, exact: exact, templated: own}
	role.dotRule = permissions.DotRuleOf(r)
	role.missingAttribute = newMissingAttributeRules(role)
	for uri, allow := range prefixes {
		role.prefix = append(role.prefix, prefixPermission{uri, allow})
	}
	slices.SortFunc(role.prefix, comparePrefixes)
	for uri, allow := range wildcards {
		role.wildcard = append(role.wildcard, newWildcard(uri, allow))
	}
	slices.SortFunc(role.wildcard, compareWildcards)
	role.wildcardShapes = shapesOf(r.Permissions)
	return role.initWithoutMeta(r)
}

func comparePrefixes(a, b prefixPermission) int {
	return cmp.Or(cmp.Compare(len(b.uri), len(a.uri)), strings.Compare(a.uri, b.uri))
}

func compareWildcards(a, b wildcardPermission) int {
	return cmp.Or(cmp.Compare(b.leadingLiterals, a.leadingLiterals), cmp.Compare(b.literal, a.literal), slices.Compare(a.components, b.components))
}

func newWildcard(uri string, allow Action) wildcardPermission {
	w := wildcardPermission{uri: uri, components: strings.Split(uri, "."), allow: allow}
	for _, c := range w.components {
		if c != "" {
			w.literal++
		}
	}
	w.leadingLiterals = slices.Index(w.components, "")
	if w.leadingLiterals < 0 {
		w.leadingLiterals = len(w.components)
	}
	return w
}

// setWildcardFirst sets whether wildcard permissions override prefix permissions. It must be called before the role is used.
func (r *Role) setWildcardFirst(first bool) {
	r.wildcardFirst = first
	if r.withoutMeta != nil {
		r.withoutMeta.wildcardFirst = first
	}
}

// TrustLevel returns the role's trust level, if it has one. A nil Role has none.
func (r *Role) TrustLevel() (level uint64, ok bool) {
	if r == nil || r.trust == nil {
		return 0, false
	}
	return uint64(*r.trust), true
}

// Allows reports whether the role may perform action on uri. A nil Role allows nothing.
func (r *Role) Allows(action Action, uri string) bool { return r.Actions(uri)&action != 0 }

// Actions returns all actions that the role may perform on uri. A nil Role allows nothing.
func (r *Role) Actions(uri string) Action {
	if r == nil {
		return 0
	}
	allow := r.granted(uri)
	if r.missingAttribute != nil && allow != 0 {
		return r.missingAttribute.restrict(allow, uri)
	}
	return allow
}

// granted returns the actions that the role allows on uri. Unlike Actions, it ignores permissions whose attribute
// placeholder has no value.
func (r *Role) granted(uri string) Action {
	if allow, ok := r.exact[uri]; ok {
		return allow
	}
	allow, found := r.byPrefix(uri)
	wildcard := r.byWildcard(uri)
	switch {
	case wildcard == nil:
		return allow
	case found && !r.wildcardFirst:
		return allow & wildcard.allow
	}
	return wildcard.allow
}

// byPrefix returns the actions of the longest prefix permission that matches uri.
func (r *Role) byPrefix(uri string) (allow Action, found bool) {
	for i := range r.prefix {
		if strings.HasPrefix(uri, r.prefix[i].uri) {
			return r.prefix[i].allow, true
		}
	}
	return 0, false
}

// initWithoutMeta stores in r a copy of the role without its permissions on wamp.* URIs, and returns r. Pattern
// registrations are checked against that copy. The router answers wamp.* calls itself, so a permission that restricts them
// must not prevent a callee from registering a catch-all pattern.
func (r *Role) initWithoutMeta(from *v1alpha1.Role) *Role {
	rest := slices.DeleteFunc(slices.Clone(from.Permissions), func(p v1alpha1.Permission) bool {
		return strings.HasPrefix(p.URI, "wamp.") || p.URI == "wamp" && p.Match != v1alpha1.PatternPrefix
	})
	if len(rest) < len(from.Permissions) {
		r.withoutMeta = compileRole(&v1alpha1.Role{Name: from.Name, Permissions: rest})
	}
	return r
}
