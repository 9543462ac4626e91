package convert

import (
	"fmt"
	"slices"
	"strings"
)

// workerScope holds the realms that clients and components can join through one Crossbar.io worker.
type workerScope struct {
	realms []*realm
	// routes is a proxy worker's "routes" object, which lists the forwarded roles of each realm. It is nil for a router
	// worker.
	routes *value
}

// realm returns the worker's realm with the given name in the input file, or nil.
func (s workerScope) realm(source string) *realm {
	if i := slices.IndexFunc(s.realms, func(r *realm) bool { return r.sourceName == source }); i >= 0 {
		return s.realms[i]
	}
	return nil
}

// admits reports whether the worker's clients can join r with role. If role is "trusted", which is built into every
// Crossbar.io realm, it first creates that role.
func (s workerScope) admits(r *realm, role string) bool {
	if !slices.Contains(s.realms, r) || s.routes != nil && s.routes.object(r.sourceName).field(role) == nil {
		return false
	}
	if role == "trusted" && r.role(role) == nil {
		r.addRole(role, unrestrictedRole())
	}
	return r.role(role) != nil
}

// unroutedRole returns a role of r for which a Crossbar.io proxy worker has no route, or "".
func (c *crossbar) unroutedRole(s workerScope, r *realm) string {
	for _, role := range c.declared[r].realm.objects("roles") {
		if name := role.stringField("name"); s.routes != nil && s.routes.object(r.sourceName).field(name) == nil {
			return name
		}
	}
	return ""
}

// disabled reports whether a Crossbar.io worker's options.disabled may be true. A value that depends on an environment
// variable is treated as true.
func disabled(worker *value) bool {
	return !slices.Contains([]string{"", "false", "no", "off", "0"}, strings.ToLower(worker.object("options").stringField("disabled")))
}

// realmDeclaration holds a realm's object in the Crossbar.io configuration, and the worker that contains it.
type realmDeclaration struct{ worker, realm *value }

// canMergeWith reports whether two workers' realms of the same name serve the same clients with the same rules, so that they
// can become one WampRealm. Otherwise they were isolated from each other, and must stay separate.
func (d realmDeclaration) canMergeWith(other realmDeclaration) bool {
	linked := len(d.realm.list("rlinks")) > 0 && len(other.realm.list("rlinks")) > 0
	return d.realm.field("roles").equal(other.realm.field("roles")) && d.realm.field("options").equal(other.realm.field("options")) &&
		(linked || d.worker.field("transports").equal(other.worker.field("transports")))
}

// convertRouterWorker converts and returns the realms of a Crossbar.io router worker.
func (c *crossbar) convertRouterWorker(worker *value) (s workerScope) {
	for _, from := range worker.objects("realms") {
		name, here := from.required("name"), realmDeclaration{worker, from}
		if i := slices.IndexFunc(c.realms, func(r *realm) bool { return r.sourceName == name && c.declared[r].canMergeWith(here) }); i >= 0 {
			s.realms = append(s.realms, c.realms[i])
			continue
		}
		uri := name
		for n := 2; slices.ContainsFunc(c.realms, func(r *realm) bool { return r.sourceName == uri || r.Spec.Realm == uri }); n++ {
			uri = fmt.Sprintf("%s-%d", name, n)
		}
		r := c.realm(uri)
		if r.sourceName = name; uri != name {
			r.warn("spec.realm", "This was the realm %s of %s, separate from that of another worker. Its clients have to change the name, unless you merge the two.", name, worker.path)
		}
		c.declared[r] = here
		c.convertRealm(r, from)
		s.realms = append(s.realms, r)
	}
	return s
}

// nodeScope returns the realms that a proxy or container worker can reach. It omits, with a warning, the realms whose name
// is ambiguous among the router workers.
func (c *crossbar) nodeScope(worker *value) workerScope {
	s := workerScope{routes: worker.object("routes")}
	for _, r := range c.realms {
		switch {
		case s.routes != nil && s.routes.field(r.sourceName) == nil:
		case slices.ContainsFunc(c.realms, func(other *realm) bool { return other != r && other.sourceName == r.sourceName }):
			r.warn("spec.principals", "Several workers had a realm %s: add the clients of %s to the right one.", r.sourceName, worker.path)
		default:
			s.realms = append(s.realms, r)
		}
	}
	return s
}
