package convert

import (
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// entrance is an endpoint for clients, with its own authentication.
type entrance struct {
	where string
	auth  *value // nil without one
	// local is set where only programs of the same machine can connect.
	local bool
}

// transport converts one transport, which can have several endpoints.
func (c *crossbar) transport(from *value) {
	kind := from.word("type")
	endpoint := from.object("endpoint")
	way := entrance{where: "port " + endpoint.word("port")}
	endpoint.skip("type", "version", "shared", "backlog", "user_timeout", "portrange")
	if path := endpoint.word("path"); path != "" {
		way.local, way.where = true, "the Unix socket "+path
		c.sockets[path] = from
		c.top.note("spec.listener", "Without counterpart: %s. Its clients use the port, with a ticket or key.", way.where)
	} else if ip := net.ParseIP(endpoint.word("interface")); ip.IsLoopback() || endpoint.word("interface") == "localhost" {
		way.local = true
	}
	from.skip("id", "serializers", "serializer", "url", "debug", "debug_wamp")
	before := len(c.entrances)
	switch kind {
	case "websocket", "rawsocket":
		c.way(way, kind, from)
	case "web":
		c.paths(way, "", from.object("paths"))
	case "universal":
		if raw := from.object("rawsocket"); raw != nil {
			c.way(way, "rawsocket", raw)
		}
		for i, names := 0, from.object("websocket"); names != nil && i < len(names.names); i++ {
			c.way(way, "websocket", names.object(names.names[i]))
		}
		c.paths(way, "", from.object("web").object("paths"))
		if from.at("mqtt") != nil {
			c.top.note("spec.listener", "Without counterpart: MQTT clients of %s.", way.where)
			from.at("mqtt").skip()
		}
	default:
		c.top.note("spec.listener", "Without counterpart: the transport %s of %s.", kind, way.where)
		from.skip()
		return
	}
	if port, ok := c.port(endpoint); ok && len(c.entrances) > before {
		c.listener.ports = append(c.listener.ports, listening{port: port, tls: endpoint.object("tls"), local: way.local})
	}
	endpoint.object("tls").skip("key", "certificate", "chain_certificates", "ca_certificates", "dhparam", "ciphers")
	if rest := from.rest(); len(rest) > 0 {
		c.top.note("spec.listener", "Without counterpart, of %s: %s.", way.where, strings.Join(rest, ", "))
	}
}

// port returns the port of an endpoint, which can be the name of an environment variable; false without one.
func (c *crossbar) port(endpoint *value) (int32, bool) {
	text := endpoint.word("port")
	if name, variable := strings.CutPrefix(text, "$"); variable {
		if text, variable = c.in.LookupEnv(strings.Trim(name, "{}")); !variable {
			c.top.note("spec.listener.port", "was in the environment variable %s", strings.Trim(name, "{}"))
			text = "8080"
		}
	}
	n, err := strconv.ParseFloat(text, 64) // as JSON has numbers
	return int32(n), err == nil && n >= 1 && n <= 65535
}

// paths converts the services of a web transport.
func (c *crossbar) paths(way entrance, above string, paths *value) {
	names, services := paths.each()
	for i, service := range services {
		path := above + "/" + strings.Trim(names[i], "/")
		switch kind := service.word("type"); kind {
		case "websocket":
			at := way
			at.where += ", path " + path
			c.way(at, kind, service)
			continue
		case "websocket-proxy": // the router behind it authenticates
			at, before := way, len(c.entrances)
			at.where += ", path " + path
			c.way(at, "websocket", service)
			for _, backend := range service.objects("backends") {
				if socket := c.sockets[backend.object("endpoint").word("path")]; socket != nil && len(c.entrances) > before {
					c.entrances[len(c.entrances)-1].auth = socket.object("auth")
				}
			}
			service.skip("backends")
			continue
		case "longpoll":
			c.entrances = append(c.entrances, entrance{where: way.where + ", path " + path, auth: service.object("auth"), local: way.local})
			c.listener.longPoll(c.top, path, service.object("options"))
		case "path":
			c.paths(way, strings.TrimSuffix(path, "/"), service.object("paths"))
		case "caller", "publisher", "webhook":
			c.newBridge(path, kind, service)
		default:
			c.top.note("spec.listener", "Without counterpart: the path %s (%s). Any web server can serve it.", path, kind)
		}
		service.skip()
	}
}

// bridge is a path for HTTP requests.
type bridge struct {
	path, realm, role, key, secret, verb string
	topic, webhook                       string // of a webhook; the latter is its authid, if it has a secret
}

// newBridge remembers a path of the HTTP bridge until the role of anonymous clients is known.
func (c *crossbar) newBridge(path, kind string, service *value) {
	options := service.object("options")
	verb := "call"
	if kind == "publisher" {
		verb = "publish"
	}
	if options.at("require_ip") != nil {
		c.top.note("spec.networkPolicy", "Without counterpart: require_ip of the path %s. Use clients of networkPolicy.", path)
		c.hint("requests to %s are accepted from all addresses: restrict them with networkPolicy of the WampCluster", path)
	}
	b := bridge{path: path, realm: service.word("realm"), role: service.word("role"), key: options.word("key"), secret: options.word("secret"), verb: verb}
	if kind == "webhook" {
		b.verb, b.topic = "publish", options.word("topic")
		if secret := options.word("github_secret"); secret != "" {
			b.webhook = strings.Trim(strings.ReplaceAll(path, "/", "-")+"-webhook", "-")
			b.key, b.secret = b.webhook, secret
		}
	}
	if names := options.unread("debug"); len(names) > 0 {
		c.top.note("spec.listener", "Not converted, of the path %s: %s. See docs/http.md.", path, strings.Join(names, ", "))
	}
	c.bridges = append(c.bridges, b)
}

// address returns the path and query that a request has here.
func (b *bridge) address(r *realm) string {
	address := "/" + r.Spec.Realm + "/" + b.verb
	if b.topic == "" {
		return address
	}
	address += "/" + b.topic + "?webhook"
	if b.webhook != "" {
		address += "=" + url.QueryEscape(b.webhook)
	}
	return address
}

// open converts a path of the HTTP bridge: it is the same for all requests to a realm.
func (c *crossbar) open(b bridge) {
	for _, r := range c.realms {
		if r.source != b.realm {
			continue
		}
		r.Spec.HTTP = &v1alpha1.HTTPAccess{}
		r.note("spec.http", "The path %s is %s here.", b.path, b.address(r))
		if b.topic != "" {
			r.note("spec.http", "Events of %s have the payload and the headers as arguments, not as one dictionary.", b.path)
			c.hint("the webhook %s has another address, and its events other arguments: see http of the WampRealm", b.path)
		}
		switch {
		case r.role(b.role) == nil:
			r.note("spec.http", "Requests to %s had the role %s, which the realm does not have.", b.path, b.role)
		case b.key != "" && validAuthID(b.key):
			if p, _ := r.principal(b.key, b.role); p == nil {
				r.note("spec.principals", "%s had the role %s for requests to %s. Here a principal has one role.", b.key, b.role, b.path)
			} else if p.WampCRA == nil {
				p.WampCRA = &v1alpha1.CRACredential{SecretRef: c.secret(b.key, "wampcra", b.secret)}
			}
		case r.Spec.Anonymous == nil || r.Spec.Anonymous.Role != r.roles.of(b.role):
			r.note("spec.http", "Requests to %s had the role %s without credentials. Here they need a ticket: curl -u AUTHID:TICKET", b.path, b.role)
			c.hint("requests to %s had the role %s without credentials: they need a ticket now", b.path, b.role)
		}
	}
}

// way adds one endpoint.
func (c *crossbar) way(way entrance, kind string, from *value) {
	way.auth = from.object("auth")
	way.auth.skip() // admit converts it
	from.skip("type", "id", "serializers", "serializer", "url", "debug", "debug_wamp")
	options := from.object("options")
	if way.auth != nil && len(way.auth.names) > 0 && !slices.ContainsFunc(way.auth.names, func(name string) bool { return !strings.HasSuffix(name, "-proxy") }) {
		way.auth.skip() // for proxy workers, not for clients
		options.skip()
		return
	}
	c.entrances = append(c.entrances, way)
	if way.local {
		options.skip()
		return
	}
	c.listener.options(c.top, kind, from, options)
}

// anonymousRole returns the role that clients of a transport get without credentials, or "".
func anonymousRole(auth *value) string {
	if auth == nil {
		return "anonymous"
	}
	anonymous := auth.object("anonymous")
	if anonymous == nil || anonymous.word("type") != "" && anonymous.word("type") != "static" {
		return ""
	}
	if role := anonymous.word("role"); role != "" {
		return role
	}
	return "anonymous"
}
