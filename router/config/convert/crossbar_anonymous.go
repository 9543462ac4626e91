package convert

import (
	"cmp"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// anonymousAccess is a Crossbar.io transport or path that admits anonymous clients, with the role that they get.
type anonymousAccess struct {
	accessPoint
	role v1alpha1.Role
}

// convertAnonymous sets the realm's role for anonymous clients. Each Crossbar.io transport can have a different one, and a
// firewall may have hidden any port. So anonymous clients get no more permissions than they had on the port that becomes the
// WampCluster's listener.
func (c *crossbar) convertAnonymous(r *realm) {
	var all []anonymousAccess
	for _, point := range c.accessPoints {
		only, role := point.auth.object("anonymous").stringField("realm"), anonymousRole(point.auth)
		if (only == "" || only == r.sourceName) && point.admits(r, role) {
			all = append(all, anonymousAccess{point, *r.role(role)})
		}
	}
	safe := slices.DeleteFunc(slices.Clone(all), func(g anonymousAccess) bool {
		return c.listener.isMoreOpenThan(g.endpoint) || !slices.ContainsFunc(all, func(kept anonymousAccess) bool {
			return kept.endpoint == c.listener.chosenEndpoint() && allowsNoMoreThan(g.role, kept.role)
		})
	})
	given := ""
	if len(safe) > 0 && r.authenticatorFor(v1alpha1.AuthAnonymous) < 0 {
		given = slices.MinFunc(safe, func(a, b anonymousAccess) int { return cmp.Compare(permissiveness(a.role), permissiveness(b.role)) }).role.Name
		r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: given}
		for _, point := range c.accessPoints {
			if !c.listener.isMoreOpenThan(point.endpoint) && !slices.ContainsFunc(all, func(g anonymousAccess) bool { return g.description == point.description }) {
				c.hint("realm %s admits clients without credentials as %s, which %s did not: remove spec.anonymous if a firewall or proxy kept them out",
					r.Spec.Realm, given, point.description)
			}
		}
	}
	for _, g := range all {
		if g.role.Name != given {
			r.warn("spec.anonymous", "Clients of %s had the role %s without credentials. Here they need a ticket or key, unless you give that role to everybody in spec.anonymous.", g.description, g.role.Name)
		}
	}
}

// anonymousRole returns the role that clients of a transport get without credentials, or "".
func anonymousRole(auth *value) string {
	if auth == nil || len(auth.names) == 0 {
		return "anonymous"
	}
	anonymous := auth.object("anonymous")
	if anonymous == nil || cmp.Or(anonymous.stringField("type"), "static") != "static" {
		return ""
	}
	return cmp.Or(anonymous.stringField("role"), "anonymous")
}

// allowsNoMoreThan reports whether everything that role allows is certain to be allowed by other too.
func allowsNoMoreThan(role, other v1alpha1.Role) bool {
	return role.Name == other.Name || role.Authorizer == nil &&
		!slices.ContainsFunc(role.Permissions, func(p v1alpha1.Permission) bool { return !allowsAll(other.Permissions, p) })
}

// permissiveness returns a rough score of how much a role allows, for picking the most restrictive role.
func permissiveness(role v1alpha1.Role) (n int) {
	if role.Authorizer != nil {
		return math.MaxInt
	}
	for _, p := range role.Permissions {
		weight := 1
		if p.Match != v1alpha1.PatternExact {
			weight = 10 * (v1alpha1.MaxURILength - len(p.URI))
		}
		n += len(p.Allow) * weight
	}
	return n
}
