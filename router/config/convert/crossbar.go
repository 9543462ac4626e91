package convert

import (
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// crossbar converts the configuration of a node of Crossbar.io.
type crossbar struct {
	*output
	listener  listener
	entrances []entrance
	bridges   []bridge
	// sockets are the transports of Unix sockets, by path.
	sockets map[string]*value
}

func convertCrossbar(out *output, root *value) error {
	c := &crossbar{output: out, sockets: map[string]*value{}}
	var routers, proxies, containers []*value
	var guests, others []string
	for _, worker := range root.objects("workers") {
		switch kind := worker.word("type"); kind {
		case "router":
			routers = append(routers, worker)
		case "proxy":
			proxies = append(proxies, worker)
		case "container":
			containers = append(containers, worker)
		case "guest":
			guests = append(guests, worker.word("executable"))
		default:
			others = append(others, kind)
		}
	}
	var realms []*value
	for _, worker := range routers {
		realms = append(realms, worker.objects("realms")...)
	}
	if len(realms) == 0 {
		return errors.New("there is no worker of type router with realms, so there is nothing to convert")
	}
	if err := out.begin(realms[0].required("name")); err != nil {
		return err
	}
	for _, r := range realms {
		c.realm(r)
	}
	for _, worker := range slices.Concat(routers, proxies) {
		for _, transport := range worker.objects("transports") {
			c.transport(transport)
		}
	}
	c.listener.finish(out, "certificate", "key")
	c.admit()
	for _, b := range c.bridges {
		c.open(b)
	}
	for _, worker := range routers {
		for _, component := range worker.objects("components") {
			if c.restComponent(component) {
				continue
			}
			role := component.word("role")
			if role == "" {
				role = "anonymous"
			}
			c.component(component, role)
		}
	}
	for _, worker := range containers {
		for _, component := range worker.objects("components") {
			if c.restComponent(component) {
				continue
			}
			socket := c.sockets[component.object("transport").object("endpoint").word("path")]
			if role := anonymousRole(socket.object("auth")); socket != nil && role != "" {
				c.component(component, role)
			} else {
				c.top.note("spec.pod", "The component %s becomes a Deployment.", nameOf(component))
			}
		}
	}
	for _, guest := range guests {
		c.top.note("spec.pod", "The guest %s becomes a Deployment.", guest)
	}
	for _, kind := range others {
		c.top.note("spec.pod", "Without counterpart: the worker of type %s.", kind)
	}
	if names := root.object("controller").unread("id"); len(names) > 0 {
		c.top.note("spec.pod", "Without counterpart, of the controller: %s.", strings.Join(names, ", "))
	}
	if len(proxies) > 0 {
		c.top.note("spec.replicas", "in place of proxy workers")
	}
	return nil
}

// realm makes a WampRealm.
func (c *crossbar) realm(from *value) {
	r := c.output.realm(from.required("name"))
	if r.Spec.Dialect == "" {
		r.Spec.Dialect = v1alpha1.DialectCrossbar
		r.note("spec.dialect", "the answers of Crossbar.io, where they differ from WAMP")
	}
	for _, role := range from.objects("roles") {
		name := role.required("name")
		if r.role(name) != nil {
			r.note("spec.roles", "The role %s is declared again in another worker. The first one counts.", name)
			role.skip()
			continue
		}
		c.role(r, name, role)
	}
	store := from.object("store")
	store.skip("type")
	for _, history := range store.objects("event-history") {
		uri, match := starred(history.word("uri"), history.word("match"))
		h := v1alpha1.EventHistory{URI: uri, Match: match}
		if limit, ok := history.number("limit"); ok {
			n := int32(min(max(limit, 1), 100000))
			h.Limit = &n
		}
		if !validPattern(uri, match) {
			r.note("spec.eventHistory", "The history of %q is left out: no topic has such a URI.", history.word("uri"))
			continue
		}
		r.Spec.EventHistory = append(r.Spec.EventHistory, h)
	}
	if len(from.list("rlinks")) > 0 {
		c.top.note("spec.replicas", "in place of rlinks")
		from.skip("rlinks")
	}
	from.skip("id")
	from.object("options") // so that its fields are named
	if rest := from.rest(); len(rest) > 0 {
		r.note("spec.options", "Without counterpart: %s.", strings.Join(rest, ", "))
	}
}

// role makes a role with its permissions.
func (c *crossbar) role(r *realm, name string, from *value) {
	role := v1alpha1.Role{}
	permissions := from.objects("permissions")
	procedure := from.word("authorizer")
	open := from.yes("allow-by-default") && len(permissions) == 0
	if validURI(procedure) && from.fields["permissions"] == nil {
		role.Authorizer = &v1alpha1.Authorizer{Procedure: procedure}
		open = false
	}
	if open {
		role.Permissions = everything()
	}
	path := r.nextRole()
	defer func() { r.addRole(name, role) }()
	last := map[string]int{}
	for i, p := range permissions {
		uri, _ := starred(p.word("uri"), p.word("match"))
		last[uri] = i
	}
	for i, p := range permissions {
		uri, match := starred(p.word("uri"), p.word("match"))
		p.skip("cache")
		switch {
		case last[uri] != i:
			r.note(path+".permissions", "%q is there twice. The last one counts, as in Crossbar.io.", uri)
			p.skip()
			continue
		case !validPattern(uri, match):
			r.note(path+".permissions", "The permission for %q is left out: no request has such a URI.", p.word("uri"))
			p.skip()
			continue
		}
		allow := p.object("allow")
		if allow == nil { // the form of the first version
			allow = p
		}
		role.Permissions = append(role.Permissions, permitted(uri, match, allow, p.object("disclose"))...)
		if p.object("validate") != nil {
			r.note(path+".permissions", "The payload of %q is not validated here.", uri)
			p.object("validate").skip()
		}
	}
}

// everything returns the permission for all requests.
func everything() []v1alpha1.Permission {
	return []v1alpha1.Permission{{Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{
		v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe}}}
}

// permitted returns one permission, or two where callers are named and publishers are not, or the other way round.
func permitted(uri string, match v1alpha1.PatternMatch, allow, disclose *value) []v1alpha1.Permission {
	anonymous := v1alpha1.Permission{URI: uri, Match: match, Allow: []v1alpha1.Action{}}
	named := v1alpha1.Permission{URI: uri, Match: match, Disclose: v1alpha1.DiscloseAlways}
	caller, publisher := disclose.yes("caller"), disclose.yes("publisher")
	for _, action := range []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe} {
		switch {
		case !allow.yes(string(action)):
		case action == v1alpha1.ActionCall && caller || action == v1alpha1.ActionPublish && publisher:
			named.Allow = append(named.Allow, action)
		default:
			anonymous.Allow = append(anonymous.Allow, action)
		}
	}
	switch {
	case named.Allow == nil:
		return []v1alpha1.Permission{anonymous}
	case slices.Contains(anonymous.Allow, v1alpha1.ActionCall) || slices.Contains(anonymous.Allow, v1alpha1.ActionPublish):
		return []v1alpha1.Permission{anonymous, named}
	}
	named.Allow = inOrder(append(named.Allow, anonymous.Allow...))
	return []v1alpha1.Permission{named}
}

// starred returns the URI and match of a permission. Without match, a star stands for any text at the end, and for any
// component elsewhere.
func starred(uri, match string) (string, v1alpha1.PatternMatch) {
	head, star := strings.CutSuffix(uri, "*")
	switch {
	case match == "" && star && !strings.Contains(head, "*") && !strings.Contains(head, ".."):
		return head, v1alpha1.PatternPrefix
	case match == "" && strings.Contains(uri, "*"):
		return strings.ReplaceAll(uri, "*", ""), v1alpha1.PatternWildcard
	case uri == "":
		return "", v1alpha1.PatternPrefix
	case strings.Contains(uri, ".."):
		return uri, v1alpha1.PatternWildcard
	case match == "":
		return uri, v1alpha1.PatternExact
	}
	return uri, v1alpha1.PatternMatch(match)
}

// validPattern reports whether a pattern is valid for a permission.
func validPattern(uri string, match v1alpha1.PatternMatch) bool {
	switch match {
	case v1alpha1.PatternExact:
		return validURI(uri)
	case v1alpha1.PatternPrefix:
		return uri == "" || validURI(strings.TrimSuffix(uri, "."))
	case v1alpha1.PatternWildcard:
		return uri != "" && len(uri) <= v1alpha1.MaxURILength && !strings.ContainsAny(uri, "\t\n\f\r #")
	}
	return false
}

// inOrder returns actions in the order in which they are documented.
func inOrder(actions []v1alpha1.Action) []v1alpha1.Action {
	order := []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe, v1alpha1.ActionDisclose}
	slices.SortFunc(actions, func(a, b v1alpha1.Action) int { return slices.Index(order, a) - slices.Index(order, b) })
	return slices.Compact(actions)
}

// component makes a principal for a program that was part of the router.
func (c *crossbar) component(from *value, role string) {
	name := nameOf(from)
	for _, r := range c.realms {
		if r.source != from.word("realm") {
			continue
		}
		if role == "trusted" && r.role(role) == nil { // Crossbar.io has it in each realm
			r.addRole(role, v1alpha1.Role{Permissions: everything()})
		}
		if r.role(role) == nil {
			r.note("spec.principals", "The component %s had the role %s, which the realm does not have.", name, role)
			return
		}
		authID := strings.ToLower(name[strings.LastIndexAny(name, "./: ")+1:])
		c.newcomer(r, authID, role, "was the component "+name+", and is now a client with this ticket")
		c.hint("the component %s is a client now: run it as a Deployment, as %s with the ticket in the Secret", name, authID)
	}
}

// nameOf returns the name of a component.
func nameOf(component *value) string {
	for _, field := range []string{"classname", "name", "package", "wamplet", "id"} {
		if name := component.word(field); name != "" {
			return name
		}
	}
	if callback := component.object("callbacks").word("join"); callback != "" {
		return callback
	}
	return "component"
}
