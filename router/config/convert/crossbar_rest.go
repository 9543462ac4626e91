package convert

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// convertRESTComponent converts a Crossbar.io MessageForwarder or RESTCallee, which send HTTP requests. It returns false for
// any other component, and for one whose realm is on another node. role is the component's role, or "" if unknown.
func (c *crossbar) convertRESTComponent(worker workerScope, from *value, role string) bool {
	class := from.stringField("classname")
	if !strings.HasPrefix(class, "crossbar.bridge.rest.") && !strings.HasPrefix(class, "crossbar.adapter.rest.") {
		return false
	}
	r := worker.realm(from.stringField("realm"))
	switch {
	case r != nil && strings.HasSuffix(class, ".MessageForwarder"):
		c.convertForwarder(r, r.role(role), from.object("extra"))
	case r != nil && strings.HasSuffix(class, ".RESTCallee"):
		c.convertRESTCallee(r, r.role(role), from.object("extra"))
	default:
		return false
	}
	return true
}

// forbids reports whether role is known not to allow action on the whole pattern. It returns false if role is nil or has a
// dynamic authorizer.
func forbids(role *v1alpha1.Role, action v1alpha1.Action, match v1alpha1.PatternMatch, uri string) bool {
	return role != nil && role.Authorizer == nil &&
		!allowsAll(role.Permissions, v1alpha1.Permission{URI: uri, Match: match, Allow: []v1alpha1.Action{action}})
}

// convertForwarder adds a webhook for each subscription of a Crossbar.io MessageForwarder.
func (c *crossbar) convertForwarder(r *realm, role *v1alpha1.Role, extra *value) {
	method := strings.ToUpper(cmp.Or(extra.stringField("method"), http.MethodPost))
	if !slices.Contains([]string{http.MethodPost, http.MethodPut, http.MethodPatch}, method) {
		r.note("spec.webhooks", "Events are sent with POST in place of %s.", method)
		method = http.MethodPost
	}
	if code, ok := extra.number("expectedcode"); ok {
		r.note("spec.webhooks", "Every status 2xx counts as delivered, in place of expectedcode %.0f.", code)
	}
	for _, subscription := range extra.objects("subscriptions") {
		w := v1alpha1.Webhook{
			Name: fmt.Sprintf("forwarder-%d", len(r.Spec.Webhooks)+1), URI: subscription.stringField("topic"),
			Match: v1alpha1.PatternMatch(subscription.stringField("match")),
		}
		match := cmp.Or(w.Match, v1alpha1.PatternExact)
		var why string
		switch {
		case !validPattern(w.URI, match):
			why = "no topic has such a URI"
		case strings.HasPrefix(w.URI+".", "wamp."):
			why = "meta events are not sent to webhooks"
		case forbids(role, v1alpha1.ActionSubscribe, match, w.URI):
			why = "its role may not subscribe to all of it"
		case len(r.Spec.Webhooks) == v1alpha1.MaxWebhooks:
			why = fmt.Sprintf("a realm has at most %d webhooks", v1alpha1.MaxWebhooks)
		default:
			w.URL, why = c.allowURL(subscription.stringField("url"))
		}
		if why != "" {
			r.note("spec.webhooks", "The MessageForwarder of %q is left out: %s.", w.URI, why)
			c.hint("the MessageForwarder of %q is left out: %s", w.URI, why)
			continue
		}
		if role == nil || role.Authorizer != nil {
			r.warn("spec.webhooks", "%s gets all events of %q: no role restricts it.", w.Name, w.URI)
		}
		w.Method = method
		r.Spec.Webhooks = append(r.Spec.Webhooks, w)
	}
}

// convertRESTCallee adds a WampProcedure with spec.http for a Crossbar.io RESTCallee.
func (c *crossbar) convertRESTCallee(r *realm, role *v1alpha1.Role, extra *value) {
	uri := extra.stringField("procedure")
	name := c.objectNames.nameFor(r.Spec.Realm + " " + uri)
	service := &v1alpha1.HTTPService{Format: v1alpha1.FormatRequest}
	var why string
	switch {
	case !validURI(uri) || strings.HasPrefix(uri+".", "wamp."):
		why = "no procedure can have this URI"
	case forbids(role, v1alpha1.ActionRegister, v1alpha1.PatternExact, uri):
		why = "its role may not register it"
	case slices.ContainsFunc(c.procedures, func(p *v1alpha1.WampProcedure) bool { return p.Name == name }):
		why = "an earlier one has the same procedure"
	default:
		service.URL, why = c.allowURL(extra.stringField("baseurl"))
	}
	if why != "" {
		c.clusterDoc.note("spec.egress", "The RESTCallee of %q is left out: %s.", uri, why)
		c.hint("the RESTCallee of %q is left out: %s", uri, why)
		return
	}
	c.clusterDoc.note("spec.egress", "Callers of %s reach only URLs below its baseurl.", uri)
	c.hint("callers of %s reach only URLs below its baseurl", uri)
	c.procedures = append(c.procedures, &v1alpha1.WampProcedure{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampProcedure,
		Name: name,
		Spec: v1alpha1.WampProcedureSpec{ClusterRef: r.Spec.ClusterRef, Realm: r.Spec.Realm, URI: uri, Invoke: v1alpha1.InvokeRoundRobin, HTTP: service},
	})
}

// allowURL adds a URL's host and port to the WampCluster's spec.egress. It returns either the URL or the reason why it
// cannot be used.
func (c *crossbar) allowURL(text string) (allowed, why string) {
	u, err := url.Parse(text)
	if err != nil || !v1alpha1.ValidTargetURL(text) {
		return "", "it needs an http or https URL without user and password"
	}
	port, err := v1alpha1.PortOf(u)
	if err != nil {
		return "", err.Error()
	}
	host := strings.ToLower(strings.TrimSuffix(u.Hostname(), "."))
	egress := cmp.Or(c.cluster.Spec.Egress, &v1alpha1.Egress{})
	if egress.CheckHost(host, port) == nil {
		return text, ""
	}
	egress.Allow = append(egress.Allow, v1alpha1.EgressRule{Host: host, Ports: []int32{int32(port)}})
	c.cluster.Spec.Egress = egress
	if address, _ := netip.ParseAddr(host); host == "localhost" || address.IsLoopback() {
		c.clusterDoc.note("spec.egress", "In Kubernetes %s is the router's own pod: write the name of a Service, here and in the URL.", u.Host)
		c.hint("in Kubernetes %s is the router's own pod: replace it with the name of a Service", u.Host)
	}
	return text, ""
}
