package convert

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// crossbar converts the configuration of a node of Crossbar.io.
type crossbar struct {
	*output
	listener                 listener
	transports, accessPoints []accessPoint
	bridges                  []bridge
	logins                   map[login]*value
	declared                 map[*realm]realmDeclaration
	// sockets maps the path of each Unix socket to the transport that listens on it.
	sockets map[string]accessPoint
}

func convertCrossbar(out *output, root *value) error {
	c := &crossbar{output: out, sockets: map[string]accessPoint{}, logins: map[login]*value{}, declared: map[*realm]realmDeclaration{}}
	var routers, proxies, containers []*value
	var guests, others []string
	for _, worker := range root.objects("workers") {
		if disabled(worker) {
			out.hint("%s is left out: it has options.disabled", worker.path)
			continue
		}
		switch kind := worker.stringField("type"); kind {
		case "router":
			routers = append(routers, worker)
		case "proxy":
			proxies = append(proxies, worker)
		case "container":
			containers = append(containers, worker)
		case "guest":
			guests = append(guests, worker.stringField("executable")+" ("+cmp.Or(worker.stringField("id"), worker.path)+")")
		default:
			others = append(others, kind)
		}
	}
	var realms []*value
	for _, worker := range routers {
		realms = append(realms, worker.objects("realms")...)
	}
	if len(realms) == 0 {
		return errors.New("there is no worker of type router that is enabled and has realms, so there is nothing to convert")
	}
	if err := out.initCluster(realms[0].required("name")); err != nil {
		return err
	}
	c.convertWorkers(routers, proxies, containers)
	for _, guest := range guests {
		c.warn("spec.pod", "The guest %s becomes a Deployment. %s", guest, reconnectAdvice)
	}
	for _, kind := range others {
		c.warn("spec.pod", "Without counterpart: the worker of type %s.", kind)
	}
	if names := root.object("controller").unread("id"); len(names) > 0 {
		c.clusterDoc.note("spec.pod", "Without counterpart, of the controller: %s.", strings.Join(names, ", "))
	}
	if len(proxies) > 0 {
		c.clusterDoc.note("spec.replicas", "in place of proxy workers")
	}
	return nil
}

// convertWorkers converts the realms, transports and components of Crossbar.io's router, proxy and container workers.
func (c *crossbar) convertWorkers(routers, proxies, containers []*value) {
	scopes := map[*value]workerScope{}
	for _, worker := range routers {
		scopes[worker] = c.convertRouterWorker(worker)
	}
	for _, worker := range slices.Concat(proxies, containers) {
		scopes[worker] = c.nodeScope(worker)
	}
	for _, worker := range slices.Concat(routers, proxies) {
		for _, transport := range worker.objects("transports") {
			c.convertTransport(scopes[worker], transport)
		}
	}
	c.finishListener()
	c.convertAuth()
	for _, b := range c.bridges {
		c.convertBridge(b)
	}
	for _, worker := range routers {
		for _, component := range worker.objects("components") {
			c.convertComponent(scopes[worker], component, cmp.Or(component.stringField("role"), "anonymous"))
		}
	}
	for _, worker := range containers {
		for _, component := range worker.objects("components") {
			socket, ok := c.sockets[component.object("transport").object("endpoint").stringField("path")]
			if role := anonymousRole(socket.auth); ok && role != "" {
				c.convertComponent(socket.workerScope, component, role)
			} else if !c.convertRESTComponent(scopes[worker], component, "") {
				c.warn("spec.pod", "The component %s becomes a Deployment. %s", nameOf(component), reconnectAdvice)
			}
		}
	}
	for _, r := range c.realms {
		c.closeMetaAPI(r)
	}
}

// convertRealm converts the roles, event history and options of a Crossbar.io realm into r.
func (c *crossbar) convertRealm(r *realm, from *value) {
	r.Spec.Dialect = v1alpha1.DialectCrossbar
	r.note("spec.dialect", "the answers of Crossbar.io, where they differ from WAMP")
	roles := from.objects("roles")
	for i, role := range roles {
		name := role.required("name")
		if slices.ContainsFunc(roles[i+1:], func(later *value) bool { return later.stringField("name") == name }) {
			r.warn("spec.roles", "The role %s is declared twice. The last one counts.", name)
			role.skip()
			continue
		}
		c.convertRole(r, name, role)
	}
	store := from.object("store")
	store.skip("type")
	for _, history := range store.objects("event-history") {
		uri, match := globToPattern(history.stringField("uri"), history.match())
		h := v1alpha1.EventHistory{URI: uri, Match: match}
		if limit, ok := history.number("limit"); ok {
			n := int32(min(max(limit, 1), 100000))
			h.Limit = &n
		}
		if !validPattern(uri, match) {
			r.note("spec.eventHistory", "The history of %q is left out: no topic has such a URI.", history.stringField("uri"))
			continue
		}
		r.Spec.EventHistory = append(r.Spec.EventHistory, h)
	}
	if len(from.list("rlinks")) > 0 {
		c.clusterDoc.note("spec.replicas", "in place of rlinks")
		from.skip("rlinks")
	}
	from.skip("id")
	from.object("options").skip("enable_meta_api")
	if rest := from.unreadRecursive(); len(rest) > 0 {
		r.note("spec.options", "Without counterpart: %s.", strings.Join(rest, ", "))
	}
}

// fullPermissions returns permissions to call, register, publish and subscribe on every URI.
func fullPermissions() []v1alpha1.Permission {
	return []v1alpha1.Permission{{Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{
		v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe}}}
}

// convertPermission converts the "allow" and "disclose" objects of a Crossbar.io permission. It returns two permissions if
// both call and publish are allowed but only one of them discloses the client's identity, and otherwise one.
func convertPermission(uri string, match v1alpha1.PatternMatch, allow, disclose *value) []v1alpha1.Permission {
	anonymous := v1alpha1.Permission{URI: uri, Match: match, Allow: []v1alpha1.Action{}}
	named := v1alpha1.Permission{URI: uri, Match: match, Disclose: v1alpha1.DiscloseAlways}
	caller, publisher := disclose.isTrue("caller"), disclose.isTrue("publisher")
	for _, action := range []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe} {
		switch {
		case !allow.isTrue(string(action)):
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
	named.Allow = sortActions(append(named.Allow, anonymous.Allow...))
	return []v1alpha1.Permission{named}
}

// globToPattern converts the uri and match of a Crossbar.io permission to a WAMP pattern. If match is empty, a trailing "*"
// means a prefix, and a "*" elsewhere matches any one URI component.
func globToPattern(uri, match string) (string, v1alpha1.PatternMatch) {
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

// sortActions sorts actions into the order used in the manual, and removes duplicates.
func sortActions(actions []v1alpha1.Action) []v1alpha1.Action {
	order := []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe, v1alpha1.ActionDisclose}
	slices.SortFunc(actions, func(a, b v1alpha1.Action) int { return slices.Index(order, a) - slices.Index(order, b) })
	return slices.Compact(actions)
}

// reconnectAdvice is the advice for a Crossbar.io component or guest worker that becomes a Deployment. Crossbar.io stopped
// such programs together with the router, so they may lack code to reconnect.
const reconnectAdvice = "When its router restarts, it must reconnect or exit; otherwise add the liveness probe of docs/migration.md#programs-that-do-not-reconnect."

// convertComponent converts a component that ran inside Crossbar.io. A REST bridge component becomes webhooks or a
// WampProcedure. Any other gets a principal, with which it can connect as a client.
func (c *crossbar) convertComponent(worker workerScope, from *value, role string) {
	if c.convertRESTComponent(worker, from, role) {
		return
	}
	name, r := nameOf(from), worker.realm(from.stringField("realm"))
	if !worker.admits(r, role) {
		c.warn("spec.pod", "The component %s is left out: its worker has no realm %q with the role %s.", name, from.stringField("realm"), role)
		return
	}
	authID := strings.ToLower(name[strings.LastIndexAny(name, "./: ")+1:])
	authID = c.addServicePrincipal(r, authID, role, "was the component "+name+", and is now a client with this ticket")
	c.hint("the component %s is a client now: run it as a Deployment, as %s with the ticket in the Secret. %s", name, authID, reconnectAdvice)
}

// nameOf returns a display name for a Crossbar.io component, such as its class name or ID.
func nameOf(component *value) string {
	for _, field := range []string{"classname", "name", "package", "wamplet", "id"} {
		if name := component.stringField(field); name != "" {
			return name
		}
	}
	if callback := component.object("callbacks").stringField("join"); callback != "" {
		return callback
	}
	return "component"
}
