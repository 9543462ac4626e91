package permissions

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// withoutAttributes returns role without the permissions that have {attribute:NAME}. The result never allows more than role does.
//
// Simply dropping such a permission could allow more: a broader pattern, or the role's authorizer, would then decide on its
// URIs. So each pattern that may overlap it keeps only the actions that both allow, and the role loses its authorizer.
func withoutAttributes(role v1alpha1.Role) v1alpha1.Role {
	rest := slices.DeleteFunc(slices.Clone(role.Permissions), HasAttribute)
	for _, own := range role.Permissions {
		if !HasAttribute(own) {
			continue
		}
		for i := range rest {
			if mayOverride(own, rest[i]) {
				restrict(&rest[i], own.Allow)
			}
		}
	}
	role.Authorizer = nil
	role.Permissions = rest
	return role
}

// restrict removes the actions of a permission that are not among the allowed ones.
func restrict(p *v1alpha1.Permission, allowed []v1alpha1.Action) {
	p.Allow = slices.DeleteFunc(slices.Clone(p.Allow), func(a v1alpha1.Action) bool { return !slices.Contains(allowed, a) })
	sends := slices.Contains(p.Allow, v1alpha1.ActionCall) || slices.Contains(p.Allow, v1alpha1.ActionPublish)
	// Routers would refuse the whole snapshot for "disclose: Always" without call or publish.
	if p.Disclose == v1alpha1.DiscloseAlways && !sends {
		p.Disclose = ""
	}
}

// mayOverride reports whether the first permission, which has a placeholder such as {authid}, may take precedence over the
// second for some URI. An exact permission is never overridden.
func mayOverride(own, other v1alpha1.Permission) bool {
	if other.Match != v1alpha1.PatternPrefix && other.Match != v1alpha1.PatternWildcard {
		return false
	}
	a, b := LiteralHead(own), LiteralHead(other)
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}
