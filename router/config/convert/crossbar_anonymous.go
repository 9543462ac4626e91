package convert

import (
	"cmp"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// anonymousAccess is a Crossbar.io transport or path that admits anonymous clients, with the role that they get.
type guests struct {
	entrance
	role v1alpha1.Role
}

// convertAnonymous sets the realm's role for anonymous clients. Each Crossbar.io transport can have a different one, and a
// firewall may have hidden any port. So anonymous clients get no more permissions than they had on the port that becomes the
// WampCluster's listener.
func (c *crossbar) anonymous(r *realm) {
	var all []guests
	for _, way := range c.entrances {
		only, role := way.auth.object("anonymous").word("realm"), anonymousRole(way.auth)
		if (only == "" || only == r.source) && way.admits(r, role) {
			all = append(all, guests{way, *r.role(role)})
		}
	}
	safe := slices.DeleteFunc(slices.Clone(all), func(g guests) bool {
		return g.endpoint.reach == reachSocket || c.listener.exposes(g.endpoint) || !slices.ContainsFunc(all, func(kept guests) bool {
			return kept.endpoint == c.listener.chosen() && within(g.role, kept.role)
		})
	})
	given := ""
	if len(safe) > 0 && r.authenticatorFor(v1alpha1.AuthAnonymous) < 0 {
		given = slices.MinFunc(safe, func(a, b guests) int { return cmp.Compare(breadth(a.role), breadth(b.role)) }).role.Name
		r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: given}
		for _, way := range c.entrances {
			if !c.listener.exposes(way.endpoint) && !slices.ContainsFunc(all, func(g guests) bool { return g.where == way.where }) {
				c.hint("realm %s admits clients without credentials as %s, which %s did not: remove spec.anonymous if a firewall or proxy kept them out",
					r.Spec.Realm, given, way.where)
			}
		}
	}
	for _, g := range all {
		if g.role.Name != given {
			r.warn("spec.anonymous", "Clients of %s had the role %s without credentials. Here they need a ticket or key, unless you give that role to everybody in spec.anonymous.", g.where, g.role.Name)
		}
	}
}

// anonymousRole returns the role that clients of a transport get without credentials, or "".
func anonymousRole(auth *value) string {
	if auth == nil || len(auth.names) == 0 {
		return "anonymous"
	}
	anonymous := auth.object("anonymous")
	if anonymous == nil || cmp.Or(anonymous.word("type"), "static") != "static" {
		return ""
	}
	return cmp.Or(anonymous.word("role"), "anonymous")
}

// allowsNoMoreThan reports whether everything that role allows is certain to be allowed by other too.
func within(role, other v1alpha1.Role) bool {
	return role.Name == other.Name || role.Authorizer == nil &&
		!slices.ContainsFunc(role.Permissions, func(p v1alpha1.Permission) bool { return !allowsAll(other.Permissions, p) })
}

// permissiveness returns a rough score of how much a role allows, for picking the most restrictive role.
func breadth(role v1alpha1.Role) (n int) {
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
