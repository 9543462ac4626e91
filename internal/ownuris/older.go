package ownuris

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// RolesAnnotation is the annotation of a realm in a snapshot that has its roles as JSON, if spec.roles is the
// result of ForOlderRouters.
const RolesAnnotation = "wamp-operator.io/roles"

// ForOlderRouters returns roles without placeholders that allow no more than the given ones, or nil if those have none.
//
// Routers before 0.6.0 take the placeholder for text. They would miss what such a permission takes away from a wider
// one, and would ask the authorizer in its place. So a pattern that may overlap it keeps only the actions that both
// allow, and the role loses its authorizer.
func ForOlderRouters(roles []v1alpha1.Role) []v1alpha1.Role {
	var reduced []v1alpha1.Role
	for i := range roles {
		if !slices.ContainsFunc(roles[i].Permissions, Has) {
			continue
		}
		if reduced == nil {
			reduced = slices.Clone(roles)
		}
		reduced[i].Authorizer = nil
		reduced[i].Permissions = withoutPlaceholders(roles[i].Permissions)
	}
	return reduced
}

func withoutPlaceholders(all []v1alpha1.Permission) []v1alpha1.Permission {
	rest := slices.DeleteFunc(slices.Clone(all), Has)
	for i := range rest {
		p := &rest[i]
		for _, own := range all {
			if Has(own) && mayOverride(own, *p) {
				p.Allow = slices.DeleteFunc(slices.Clone(p.Allow), func(a v1alpha1.Action) bool { return !slices.Contains(own.Allow, a) })
			}
		}
	}
	return rest
}

// mayOverride reports whether a permission with the placeholder may decide on a URI that another one matches. An exact
// permission is never overridden.
func mayOverride(own, other v1alpha1.Permission) bool {
	if other.Match != v1alpha1.PatternPrefix && other.Match != v1alpha1.PatternWildcard {
		return false
	}
	a, b := literalHead(own), literalHead(other)
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

// literalHead returns a text with which all URIs of a permission begin.
func literalHead(p v1alpha1.Permission) string {
	head, _, _ := strings.Cut(p.URI, Placeholder)
	if p.Match == v1alpha1.PatternWildcard {
		return v1alpha1.LiteralHead(head)
	}
	return head
}
