package convert

import (
	"crypto/rand"
	"net/url"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxSignatures is how many secrets for signed requests a principal can have.
const maxSignatures = 4

// bridge is a path of Crossbar.io's HTTP bridge, which turns HTTP requests into calls or publications.
type bridge struct {
	accessPoint                    accessPoint
	path, realm, role, key, secret string
	action                         v1alpha1.Action
	scheme                         v1alpha1.SignatureScheme
	topic                          string // set only for a webhook
	requiresIP, requiresTLS        bool
}

// recordBridge records a path of the HTTP bridge. It is converted later, when the listener and the anonymous role are known.
func (c *crossbar) recordBridge(point accessPoint, path, kind string, service *value) {
	options := service.object("options")
	b := bridge{
		accessPoint: point, path: path, realm: service.stringField("realm"), role: service.stringField("role"), key: options.stringField("key"), secret: options.stringField("secret"),
		action: v1alpha1.ActionPublish, scheme: v1alpha1.SchemeCrossbar,
		requiresIP: options.field("require_ip") != nil, requiresTLS: options.isTrue("require_tls"),
	}
	switch kind {
	case "caller":
		b.action = v1alpha1.ActionCall
	case "webhook":
		b.scheme, b.topic, b.secret = v1alpha1.SchemeGitHub, options.stringField("topic"), options.stringField("github_secret")
		b.key = strings.Trim(strings.ReplaceAll(path, "/", "-")+"-webhook", "-")
	}
	if names := options.unread("debug"); len(names) > 0 {
		c.warn("spec.listener", "Not converted, of the path %s: %s. See docs/migration.md#the-http-bridge.", path, strings.Join(names, ", "))
	}
	c.bridges = append(c.bridges, b)
}

// address returns the URL path and query that replace the bridge's old path on wamp-router.
func (b *bridge) address(r *realm) string {
	address := "/" + r.Spec.Realm + "/" + string(b.action)
	if b.topic == "" {
		return address
	}
	address += "/" + b.topic + "?webhook"
	if b.secret != "" {
		address += "=" + url.QueryEscape(b.key)
	}
	return address + "&format=crossbar"
}

// convertBridge converts a path of Crossbar.io's HTTP bridge by enabling spec.http, which applies to the whole realm. It
// warns of the new URL and of changes in authentication.
func (c *crossbar) convertBridge(b bridge) {
	r := b.accessPoint.realm(b.realm)
	if !b.accessPoint.admits(r, b.role) {
		c.warn("spec.listener", "The path %s is left out: its worker has no realm %q with the role %q.", b.path, b.realm, b.role)
		return
	}
	r.Spec.HTTP = &v1alpha1.HTTPAccess{}
	r.warn("spec.http", "The path %s is %s here.", b.path, b.address(r))
	switch {
	case b.secret != "":
		c.addSignature(r, b)
	case r.Spec.Anonymous != nil && r.Spec.Anonymous.Role != r.roles.nameFor(b.role):
		r.warn("spec.http", "Requests to %s had the role %s without credentials. Here they get the role %s of spec.anonymous, unless they send a ticket: curl -u AUTHID:TICKET",
			b.path, b.role, r.Spec.Anonymous.Role)
	case r.Spec.Anonymous == nil:
		r.warn("spec.http", "Requests to %s had the role %s without credentials. Here they need a ticket: curl -u AUTHID:TICKET", b.path, b.role)
	}
}

// addSignature converts the secret for signed requests to a bridge path. The resulting credential is limited to that path's
// action and topic.
func (c *crossbar) addSignature(r *realm, b bridge) {
	if !validAuthID(b.key) || b.scheme == v1alpha1.SchemeGitHub && !validURI(b.topic) {
		r.warn("spec.principals", "Requests to %s are refused: its key is no authid, or its topic no URI.", b.path)
		return
	}
	p, _ := r.principal(b.key, b.role)
	if p == nil || p.HTTP != nil && len(p.HTTP.Signatures) == maxSignatures {
		r.warn("spec.principals", "Requests to %s need another key than %s: a principal has one role and at most %d secrets.", b.path, b.key, maxSignatures)
		return
	}
	if c.listener.isMoreOpenThan(b.accessPoint.endpoint) || b.requiresIP || b.requiresTLS && c.listener.chosenEndpoint().tls == nil {
		b.secret = rand.Text()
		r.warn("spec.principals", "Requests to %s were restricted by address or TLS, which is not possible here: give their senders the new secret of %s.", b.path, b.key)
	}
	if p.HTTP == nil {
		p.HTTP = &v1alpha1.HTTPCredentials{}
	}
	signature := v1alpha1.SignatureCredential{Scheme: b.scheme, SecretRef: c.storeSecret(b.key, string(b.action), b.secret), Action: b.action, URI: b.topic}
	if !slices.Contains(p.HTTP.Signatures, signature) {
		p.HTTP.Signatures = append(p.HTTP.Signatures, signature)
	}
}
