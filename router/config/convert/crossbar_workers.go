package convert

import (
	"fmt"
	"slices"
	"strings"
)

// scope is what the transports and components of one worker can join.
type scope struct {
	realms []*realm
	// routes of a proxy worker name the roles that it forwards, by realm. They are nil for a router.
	routes *value
}

// realm returns the realm with a name of the configuration, or nil.
func (s scope) realm(source string) *realm {
	if i := slices.IndexFunc(s.realms, func(r *realm) bool { return r.source == source }); i >= 0 {
		return s.realms[i]
	}
	return nil
}

// admits reports whether clients of the worker can have a role in a realm. It makes the role trusted, which
// each realm of Crossbar.io has.
func (s scope) admits(r *realm, role string) bool {
	if !slices.Contains(s.realms, r) || s.routes != nil && s.routes.object(r.source).at(role) == nil {
		return false
	}
	if role == "trusted" && r.role(role) == nil {
		r.addRole(role, allowedEverything())
	}
	return r.role(role) != nil
}

// unroutedRole returns a role of a realm that a proxy worker does not forward, or "".
func (c *crossbar) unroutedRole(s scope, r *realm) string {
	for _, role := range c.declared[r].realm.objects("roles") {
		if name := role.word("name"); s.routes != nil && s.routes.object(r.source).at(name) == nil {
			return name
		}
	}
	return ""
}

// disabled reports whether a worker may not have been started. That includes one that depends on a variable.
func disabled(worker *value) bool {
	return !slices.Contains([]string{"", "false", "no", "off", "0"}, strings.ToLower(worker.object("options").word("disabled")))
}

// declaration is where a realm of Crossbar.io is declared.
type declaration struct{ worker, realm *value }

// replicates reports whether two declarations of one name serve the same clients with the same rules. Otherwise
// they are separate realms, whose clients never met.
func (d declaration) replicates(other declaration) bool {
	linked := len(d.realm.list("rlinks")) > 0 && len(other.realm.list("rlinks")) > 0
	return d.realm.at("roles").equal(other.realm.at("roles")) && d.realm.at("options").equal(other.realm.at("options")) &&
		(linked || d.worker.at("transports").equal(other.worker.at("transports")))
}

// router converts the realms of a router worker.
func (c *crossbar) router(worker *value) (s scope) {
	for _, from := range worker.objects("realms") {
		name, here := from.required("name"), declaration{worker, from}
		if i := slices.IndexFunc(c.realms, func(r *realm) bool { return r.source == name && c.declared[r].replicates(here) }); i >= 0 {
			s.realms = append(s.realms, c.realms[i])
			continue
		}
		uri := name
		for n := 2; slices.ContainsFunc(c.realms, func(r *realm) bool { return r.source == uri || r.Spec.Realm == uri }); n++ {
			uri = fmt.Sprintf("%s-%d", name, n)
		}
		r := c.realm(uri)
		if r.source = name; uri != name {
			r.warn("spec.realm", "This was the realm %s of %s, separate from that of another worker. Its clients have to change the name, unless you merge the two.", name, worker.path)
		}
		c.declared[r] = here
		c.fill(r, from)
		s.realms = append(s.realms, r)
	}
	return s
}

// node returns the scope of a worker that connects to routers: the realms whose name is unambiguous.
func (c *crossbar) node(worker *value) scope {
	s := scope{routes: worker.object("routes")}
	for _, r := range c.realms {
		switch {
		case s.routes != nil && s.routes.at(r.source) == nil:
		case slices.ContainsFunc(c.realms, func(other *realm) bool { return other != r && other.source == r.source }):
			r.warn("spec.principals", "Several workers had a realm %s: add the clients of %s to the right one.", r.source, worker.path)
		default:
			s.realms = append(s.realms, r)
		}
	}
	return s
}
