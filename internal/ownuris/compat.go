package ownuris

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// A snapshot contains a realm's roles in up to three forms, and each router uses the most complete form that its release
// supports. spec.roles contains no placeholders. The other two forms are JSON in these annotations.
const (
	// RolesAnnotation holds the roles with {authid} but without {attribute:NAME}, for routers since 0.6.0.
	RolesAnnotation = "wamp-operator.io/roles"
	// AttributeRolesAnnotation holds the unmodified roles if they use {attribute:NAME}, for routers since 0.8.0.
	AttributeRolesAnnotation = "wamp-operator.io/roles-with-attributes"
)

// ForSnapshot encodes a realm's roles for routers of all releases. It returns roles without placeholders for spec.roles, and
// annotations with the complete roles for newer routers.
func ForSnapshot(declared []v1alpha1.Role) (roles []v1alpha1.Role, annotations map[string]string, err error) {
	roles = declared
	annotations = map[string]string{}
	for _, step := range []struct {
		annotation string
		unknown    func(v1alpha1.Permission) bool
	}{{AttributeRolesAnnotation, HasAttribute}, {RolesAnnotation, HasAuthID}} {
		reduced := rolesWithoutUnsupported(roles, step.unknown)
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

// rolesWithoutUnsupported returns a copy of roles without the permissions that an older router does not support, which the
// function unknown identifies. It returns nil if there are no such permissions.
func rolesWithoutUnsupported(roles []v1alpha1.Role, unknown func(v1alpha1.Permission) bool) []v1alpha1.Role {
	var reduced []v1alpha1.Role
	for i := range roles {
		if !slices.ContainsFunc(roles[i].Permissions, unknown) {
			continue
		}
		if reduced == nil {
			reduced = slices.Clone(roles)
		}
		reduced[i] = roleWithoutUnsupported(roles[i], unknown)
	}
	return reduced
}

// roleWithoutUnsupported returns role without the permissions that an older router does not support, which the function
// unknown identifies. The result never allows more than role does.
//
// Older routers read a placeholder such as {authid} as literal text, so they cannot enforce a permission that has one.
// Simply dropping that permission could allow more: a broader pattern, or the role's authorizer, would then decide on its
// URIs. So each pattern that may overlap it keeps only the actions that both allow, and the role loses its authorizer.
func roleWithoutUnsupported(role v1alpha1.Role, unknown func(v1alpha1.Permission) bool) v1alpha1.Role {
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
