package convert

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// unrestrictedRole returns a role that may call, register, publish and subscribe on every URI.
func unrestrictedRole() v1alpha1.Role { return v1alpha1.Role{Permissions: fullPermissions()} }

// denial returns the permission that allows nothing below a prefix.
func denial(prefix string) v1alpha1.Permission {
	return v1alpha1.Permission{URI: prefix, Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{}}
}

// deny revokes a role's access to all URIs that begin with prefix. It reports whether the role had an authorizer or a
// permission that matches such URIs.
func (r *realm) deny(role *v1alpha1.Role, prefix string) bool {
	had := role.Authorizer != nil
	var kept []v1alpha1.Permission
	for _, p := range role.Permissions {
		switch {
		case strings.HasPrefix(p.URI, prefix):
			had = true
			continue
		case p.Match == v1alpha1.PatternPrefix && strings.HasPrefix(prefix, p.URI):
			had = true
		case p.Match == v1alpha1.PatternWildcard && v1alpha1.PrefixMeetsWildcard(prefix, p.URI):
			had = true
			// In the Crossbar.io dialect, a wildcard permission would override the prefix permission that denies access.
			if r.Spec.Dialect == v1alpha1.DialectCrossbar {
				r.warn("spec.roles", "The permission for %q of the role %s allows nothing, since it also matches below %s: narrow it.", p.URI, role.Name, prefix)
				p.Allow, p.Disclose = []v1alpha1.Action{}, ""
			}
		}
		kept = append(kept, p)
	}
	if had {
		role.Permissions = append(kept, denial(prefix))
	}
	return had
}

var routerActions = map[v1alpha1.Action]auth.Action{
	v1alpha1.ActionCall: auth.Call, v1alpha1.ActionRegister: auth.Register, v1alpha1.ActionPublish: auth.Publish, v1alpha1.ActionSubscribe: auth.Subscribe,
}

// allowsAll reports whether permissions, evaluated in the Crossbar.io dialect, allow every action of p on every URI that p
// matches.
func allowsAll(permissions []v1alpha1.Permission, p v1alpha1.Permission) bool {
	role := auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Dialect: v1alpha1.DialectCrossbar, Roles: []v1alpha1.Role{{Permissions: permissions}},
	}}).Role("")
	// AllowsPattern ignores permissions below "wamp.", so if there are any, trust its answer only for exact URIs.
	meta := slices.ContainsFunc(permissions, func(p v1alpha1.Permission) bool { return strings.HasPrefix(p.URI, "wamp.") })
	match, err := wamp.ParseMatch(string(p.Match))
	return !slices.ContainsFunc(p.Allow, func(a v1alpha1.Action) bool {
		return err != nil || meta && match != wamp.Exact || !role.AllowsPattern(routerActions[a], match, p.URI)
	})
}
