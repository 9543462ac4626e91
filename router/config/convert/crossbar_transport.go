package convert

import (
	"slices"
	"strconv"
	"strings"
)

// accessPoint is a Crossbar.io transport, or a path of a web transport, that accepts WAMP clients. Each has its own
// authentication settings.
type entrance struct {
	scope
	endpoint    *endpoint
	where, kind string
	from        *value // its object in the input file; nil for long-poll
	auth        *value // its "auth" object, or nil
}

// convertTransport converts one Crossbar.io transport, which may accept WAMP clients on several paths or protocols.
func (c *crossbar) transport(worker scope, from *value) {
	kind, address := from.word("type"), from.object("endpoint")
	at := &endpoint{reach: reachOf(address.word("interface")), tls: address.object("tls")}
	way := entrance{scope: worker, endpoint: at, where: "port " + address.word("port")}
	address.skip("version", "shared", "backlog", "user_timeout", "portrange")
	if form := address.word("type"); form != "" && form != "tcp" { // such as "onion", or a Twisted endpoint string
		at.reach, way.where = reachSocket, "the endpoint of type "+form
	}
	if path := address.word("path"); path != "" {
		at.reach, way.where = reachSocket, "the Unix socket "+path
	}
	if at.reach == reachSocket {
		c.warn("spec.listener", "Without counterpart: %s. Its clients use the port, with a ticket or key.", way.where)
	}
	from.skip("id", "serializers", "serializer", "url", "debug", "debug_wamp")
	entrances, bridges := len(c.entrances), len(c.bridges)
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
			c.warn("spec.listener", "Without counterpart: MQTT clients of %s.", way.where)
			from.at("mqtt").skip()
		}
	default:
		c.warn("spec.listener", "Without counterpart: the transport %s of %s.", kind, way.where)
		from.skip()
		return
	}
	if port, ok := c.port(address); ok {
		at.port = port
	}
	if at.httpOnly = len(c.entrances) == entrances; !at.httpOnly || len(c.bridges) > bridges {
		c.listener.endpoints = append(c.listener.endpoints, at)
	}
	if path := address.word("path"); path != "" && len(c.entrances) == entrances+1 {
		c.sockets[path] = c.entrances[entrances]
	}
	at.tls.skip("key", "certificate", "chain_certificates", "ca_certificates", "dhparam", "ciphers")
	way.from = from
	c.transports = append(c.transports, way)
}

// finishListener configures the WampCluster's listener from the transports' options. It ignores the options of transports
// that were more restricted than the new listener.
func (c *crossbar) finishListener() {
	for _, way := range c.entrances {
		if options := way.from.object("options"); way.from == nil || c.listener.exposes(way.endpoint) {
			options.skip()
		} else {
			c.listener.options(c.output, way.kind, way.from, options)
		}
	}
	for _, way := range c.transports {
		if rest := way.from.rest(); len(rest) > 0 {
			c.top.note("spec.listener", "Without counterpart, of %s: %s.", way.where, strings.Join(rest, ", "))
		}
	}
	c.listener.finish(c.output, "certificate", "key")
}

// port returns the port number of a Crossbar.io endpoint, and whether it has a valid one. The field may name an environment
// variable.
func (c *crossbar) port(endpoint *value) (int32, bool) {
	text := endpoint.word("port")
	if name, variable := strings.CutPrefix(text, "$"); variable {
		if text, variable = c.in.LookupEnv(strings.Trim(name, "{}")); !variable {
			c.top.note("spec.listener.port", "was in the environment variable %s", strings.Trim(name, "{}"))
			text = "8080"
		}
	}
	n, err := strconv.ParseFloat(text, 64) // JSON numbers may be written as floats
	return int32(n), err == nil && n >= 1 && n <= 65535
}

// convertPaths converts the services that a Crossbar.io web transport serves on its paths.
func (c *crossbar) paths(way entrance, above string, paths *value) {
	names, services := paths.each()
	for i, service := range services {
		path := above + "/" + strings.Trim(names[i], "/")
		at := way
		at.where += ", path " + path
		switch kind := service.word("type"); kind {
		case "websocket":
			c.way(at, kind, service)
			continue
		case "websocket-proxy":
			c.proxy(at, service)
			continue
		case "longpoll":
			at.auth = service.object("auth")
			c.entrances = append(c.entrances, at)
			c.listener.longPoll(c.output, path, service.object("options"))
		case "path":
			c.paths(way, strings.TrimSuffix(path, "/"), service.object("paths"))
		case "caller", "publisher", "webhook":
			c.newBridge(way, path, kind, service)
		default:
			c.top.note("spec.listener", "Without counterpart: the path %s (%s). Any web server can serve it.", path, kind)
		}
		service.skip()
	}
}

// addProxy adds an accessPoint for a websocket-proxy path. It uses the realms and authentication of the proxy's backend,
// which must be a Unix socket of this node.
func (c *crossbar) proxy(way entrance, from *value) {
	from.skip("backends")
	for _, backend := range from.objects("backends") {
		if socket, ok := c.sockets[backend.object("endpoint").word("path")]; ok {
			way.scope, way.auth, way.kind, way.from = socket.scope, socket.auth, "websocket", from
			c.entrances = append(c.entrances, way)
			return
		}
	}
	c.warn("spec.listener", "The proxy at %s is left out: its backend is no Unix socket of this node.", way.where)
}

// addAccessPoint records a WebSocket or RawSocket transport, unless it accepts only Crossbar.io's proxy workers.
func (c *crossbar) way(way entrance, kind string, from *value) {
	way.kind, way.from, way.auth = kind, from, from.object("auth")
	way.auth.skip() // converted later, by convertAuth
	from.skip("type", "id", "serializers", "serializer", "url", "debug", "debug_wamp")
	options := from.object("options")
	if way.auth != nil && len(way.auth.names) > 0 && !slices.ContainsFunc(way.auth.names, func(name string) bool { return !strings.HasSuffix(name, "-proxy") }) {
		way.auth.skip() // only proxy workers can log in here, not clients
		options.skip()
		return
	}
	c.entrances = append(c.entrances, way)
}
