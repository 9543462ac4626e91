package ownuris

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// A realm in a snapshot has its roles in up to three forms, and each router takes the fullest one that it knows.
// spec.roles has no placeholders. The annotations have roles as JSON.
const (
	// RolesAnnotation has the roles with {authid} and without attributes, for routers since 0.6.0.
	RolesAnnotation = "wamp-operator.io/roles"
	// AttributeRolesAnnotation has the roles as declared, if they use attributes, for routers since 0.8.0.
	AttributeRolesAnnotation = "wamp-operator.io/roles-with-attributes"
)

// ForSnapshot returns spec.roles and the annotations of a realm in a snapshot.
func ForSnapshot(declared []v1alpha1.Role) (roles []v1alpha1.Role, annotations map[string]string, err error) {
	roles = declared
	annotations = map[string]string{}
	for _, step := range []struct {
		annotation string
		unknown    func(v1alpha1.Permission) bool
	}{{AttributeRolesAnnotation, HasAttribute}, {RolesAnnotation, Has}} {
		reduced := reduce(roles, step.unknown)
		if reduced == nil {
			continue
		}
		text, err := json.Marshal(roles)
		if err != nil {
			return nil, nil, err
		}
		annotations[step.annotation] = string(text)
		roles = reduced
	}
	return roles, annotations, nil
}

// reduce returns roles without the unknown permissions, or nil if they have none.
func reduce(roles []v1alpha1.Role, unknown func(v1alpha1.Permission) bool) []v1alpha1.Role {
	var reduced []v1alpha1.Role
	for i := range roles {
		if !slices.ContainsFunc(roles[i].Permissions, unknown) {
			continue
		}
		if reduced == nil {
			reduced = slices.Clone(roles)
		}
		reduced[i] = without(roles[i], unknown)
	}
	return reduced
}

// without returns a role without the unknown permissions that allows no more than the given one.
//
// Older routers take a placeholder for text. They would miss what such a permission takes away from a wider one, and
// would ask the authorizer in its place. So a pattern that may overlap it keeps only the actions that both allow, and the
// role loses its authorizer.
func without(role v1alpha1.Role, unknown func(v1alpha1.Permission) bool) v1alpha1.Role {
	rest := slices.DeleteFunc(slices.Clone(role.Permissions), unknown)
	for _, own := range role.Permissions {
		if !unknown(own) {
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
	if p.Disclose == v1alpha1.DiscloseAlways && !sends { // routers would refuse the whole snapshot
		p.Disclose = ""
	}
}

// mayOverride reports whether a permission with the placeholder may decide on a URI that another one matches. An exact
// permission is never overridden.
func mayOverride(own, other v1alpha1.Permission) bool {
	if other.Match != v1alpha1.PatternPrefix && other.Match != v1alpha1.PatternWildcard {
		return false
	}
	a, b := LiteralHead(own), LiteralHead(other)
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

// LiteralHead returns a text with which all URIs of a permission begin.
func LiteralHead(p v1alpha1.Permission) string {
	head, _, _ := strings.Cut(p.URI, Placeholder)
	head, _, _ = strings.Cut(head, attributePrefix)
	if p.Match == v1alpha1.PatternWildcard {
		return v1alpha1.LiteralHead(head)
	}
	return head
}
