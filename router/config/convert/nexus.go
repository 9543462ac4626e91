package convert

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// templateRealm is the name of the realm generated for a nexus configuration that has a realm_template but no realms.
const templateRealm = "realm1"

func convertNexus(out *output, root *value) error {
	router := root.object("router")
	realms, template := router.objects("realms"), router.object("realm_template")
	if len(realms) == 0 && template == nil {
		return errors.New("router.realms is empty, so there is nothing to convert")
	}
	first := templateRealm
	if len(realms) > 0 {
		first = realms[0].required("uri")
	}
	if err := out.initCluster(first); err != nil {
		return err
	}
	if template != nil {
		out.clusterDoc.note("spec.realms", "Without counterpart: realm_template. Add a WampRealm for each realm that clients use.")
		out.hint("realms are not created on demand: add a WampRealm for each one that clients use")
	}
	public := nexusListener(out, root)
	for _, realm := range realms {
		nexusRealm(out.realm(realm.required("uri")), realm, public)
	}
	if len(realms) == 0 {
		r := out.realm(templateRealm)
		r.note("spec.realm", "made of realm_template: write the name that clients use")
		nexusRealm(r, template, public)
	}
	router.skip("realms", "realm_template")
	if rest := root.unreadRecursive(); len(rest) > 0 {
		out.clusterDoc.note("spec", "Without counterpart: %s.", strings.Join(rest, ", "))
	}
	return nil
}

// nexusRealm converts a realm of nexus. public is true if the router listened on a public address.
func nexusRealm(r *realm, from *value, public bool) {
	if from.isTrue("anonymous_auth") {
		const role = "anonymous"
		all := []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe}
		if from.isTrue("allow_disclose") {
			all = append(all, v1alpha1.ActionDisclose)
		}
		nothing := []v1alpha1.Action{}
		permissions := []v1alpha1.Permission{{Match: v1alpha1.PatternPrefix, Allow: all}}
		if !from.isTrue("enable_meta_kill") {
			r.note(r.nextRolePath()+".permissions[1]", "enable_meta_kill: false")
			permissions = append(permissions, v1alpha1.Permission{URI: "wamp.session.kill", Match: v1alpha1.PatternPrefix, Allow: nothing})
		}
		r.note(r.nextRolePath()+".permissions["+strconv.Itoa(len(permissions))+"]", "not in nexus")
		r.addRole(role, v1alpha1.Role{Permissions: append(permissions,
			v1alpha1.Permission{URI: "wamp.registration.remove_callee", Match: v1alpha1.PatternExact, Allow: nothing},
			v1alpha1.Permission{URI: "wamp.session.rebalance", Match: v1alpha1.PatternExact, Allow: nothing},
			v1alpha1.Permission{URI: "wamp.registration.switchover", Match: v1alpha1.PatternExact, Allow: nothing},
			v1alpha1.Permission{URI: wampext.FindCalleesProcedure, Match: v1alpha1.PatternExact, Allow: nothing},
			v1alpha1.Permission{URI: "wamp.subscription.remove_subscriber", Match: v1alpha1.PatternExact, Allow: nothing},
		)})
		if public {
			r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: role}
		} else {
			r.warn("spec.anonymous", "Clients of a local or private address had the role %s without credentials. Here they need a ticket or key, unless you give that role to everybody in spec.anonymous.", role)
		}
	} else {
		r.note("spec.principals", "Add principals and their roles: anonymous_auth is false, and authenticators of nexus are Go code.")
	}
	for _, history := range from.objects("event_history") {
		h := v1alpha1.EventHistory{URI: history.stringField("topic"), Match: v1alpha1.PatternMatch(history.stringField("match"))}
		if h.Match == "" {
			h.Match = v1alpha1.PatternExact
		}
		if !validPattern(h.URI, h.Match) {
			r.note("spec.eventHistory", "The history of %q is left out: no topic has such a URI.", h.URI)
			continue
		}
		limit := min(max(int32Field(history, "limit", 1000), 1), 100000)
		h.Limit = &limit
		r.Spec.EventHistory = append(r.Spec.EventHistory, h)
	}
	from.skip("meta_strict")
	if rest := from.unreadRecursive(); len(rest) > 0 {
		r.note("spec.options", "Without counterpart: %s.", strings.Join(rest, ", "))
	}
}

// nexusListener converts nexus's WebSocket and RawSocket options to the WampCluster's listener. It reports whether nexus
// listened on a public address.
func nexusListener(out *output, root *value) (public bool) {
	var l listener
	for _, transport := range []struct{ name, address string }{{"websocket", "address"}, {"rawsocket", "tcp_address"}} {
		from := root.object(transport.name)
		if at := endpointOf(from.stringField(transport.address)); at != nil {
			if from.stringField("cert_file") != "" {
				at.tls = from
			}
			l.endpoints = append(l.endpoints, at)
		}
	}
	web, raw := root.object("websocket"), root.object("rawsocket")
	if seconds, _ := web.number("keep_alive"); seconds > 0 {
		l.pingInterval = clampedDuration(seconds, time.Hour)
	}
	raw.skip("tcp_keepalive_interval")
	if l.maxSizeLimit, _ = raw.number("max_msg_len"); web.stringField("address") != "" {
		l.anySize = true // nexus does not limit the size of WebSocket messages
	}
	l.deflate = web.isTrue("enable_compression")
	origins := nexusOrigins(web.stringList("allow_origins"))
	l.allowOrigins(out, origins)
	if len(origins) > 0 && !slices.Contains(origins, "*") {
		out.warn("spec.listener.webSocket", "nexus also accepted its own address as Origin, which some programs send, such as Python's websocket-client: add the routers' address to allowedOrigins.")
	}
	if path := raw.stringField("unix_address"); path != "" {
		l.endpoints = append(l.endpoints, &endpoint{exposure: exposureSocket})
		out.warn("spec.listener", "Without counterpart: the Unix socket %s.", path)
	}
	if size := root.field("out_queue_size"); size != nil {
		out.clusterDoc.note("spec.limits", "out_queue_size counts messages; here outboundSoft and outboundHard count bytes.")
	}
	l.finish(out, "cert_file", "key_file")
	return slices.ContainsFunc(l.endpoints, func(e *endpoint) bool { return !l.isMoreOpenThan(e) })
}

// nexusOrigins converts nexus's allow_origins patterns, which match only host and port, to origins with a scheme.
func nexusOrigins(patterns []string) (origins []string) {
	for _, host := range patterns {
		if host == "*" || strings.Contains(host, "://") {
			origins = append(origins, host)
		} else {
			origins = append(origins, "https://"+host, "http://"+host)
		}
	}
	return origins
}

// endpointOf returns the endpoint of an address such as ":8080", or nil.
func endpointOf(address string) *endpoint {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil
	}
	n, _ := strconv.ParseUint(port, 10, 16) // 0 for a named port, such as "http"
	return &endpoint{port: int32(n), exposure: exposureOf(host)}
}
