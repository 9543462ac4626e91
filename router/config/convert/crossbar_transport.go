package convert

import (
	"slices"
	"strconv"
	"strings"
)

// accessPoint is a Crossbar.io transport, or a path of a web transport, that accepts WAMP clients. Each has its own
// authentication settings.
type accessPoint struct {
	workerScope
	endpoint          *endpoint
	description, kind string
	config            *value // its object in the input file; nil for long-poll
	auth              *value // its "auth" object, or nil
}

// convertTransport converts one Crossbar.io transport, which may accept WAMP clients on several paths or protocols.
func (c *crossbar) convertTransport(worker workerScope, from *value) {
	kind, address := from.stringField("type"), from.object("endpoint")
	at := &endpoint{exposure: exposureOf(address.stringField("interface")), tls: address.object("tls")}
	point := accessPoint{workerScope: worker, endpoint: at, description: "port " + address.stringField("port")}
	address.skip("version", "shared", "backlog", "user_timeout", "portrange")
	if form := address.stringField("type"); form != "" && form != "tcp" { // such as "onion", or a Twisted endpoint string
		at.exposure, point.description = exposureSocket, "the endpoint of type "+form
	}
	if path := address.stringField("path"); path != "" {
		at.exposure, point.description = exposureSocket, "the Unix socket "+path
	}
	if at.exposure == exposureSocket {
		c.warn("spec.listener", "Without counterpart: %s. Its clients use the port, with a ticket or key.", point.description)
	}
	from.skip("id", "serializers", "serializer", "url", "debug", "debug_wamp")
	pointsBefore, bridges := len(c.accessPoints), len(c.bridges)
	switch kind {
	case "websocket", "rawsocket":
		c.addAccessPoint(point, kind, from)
	case "web":
		c.convertPaths(point, "", from.object("paths"))
	case "universal":
		if raw := from.object("rawsocket"); raw != nil {
			c.addAccessPoint(point, "rawsocket", raw)
		}
		for i, names := 0, from.object("websocket"); names != nil && i < len(names.names); i++ {
			c.addAccessPoint(point, "websocket", names.object(names.names[i]))
		}
		c.convertPaths(point, "", from.object("web").object("paths"))
		if from.field("mqtt") != nil {
			c.warn("spec.listener", "Without counterpart: MQTT clients of %s.", point.description)
			from.field("mqtt").skip()
		}
	default:
		c.warn("spec.listener", "Without counterpart: the transport %s of %s.", kind, point.description)
		from.skip()
		return
	}
	if port, ok := c.port(address); ok {
		at.port = port
	}
	if at.httpOnly = len(c.accessPoints) == pointsBefore; !at.httpOnly || len(c.bridges) > bridges {
		c.listener.endpoints = append(c.listener.endpoints, at)
	}
	if path := address.stringField("path"); path != "" && len(c.accessPoints) == pointsBefore+1 {
		c.sockets[path] = c.accessPoints[pointsBefore]
	}
	at.tls.skip("key", "certificate", "chain_certificates", "ca_certificates", "dhparam", "ciphers")
	point.config = from
	c.transports = append(c.transports, point)
}

// finishListener configures the WampCluster's listener from the options of the Crossbar.io transports. It ignores the
// options of a transport that fewer clients could reach than the new listener, because it was less exposed or required other
// client certificates.
func (c *crossbar) finishListener() {
	for _, point := range c.accessPoints {
		if options := point.config.object("options"); point.config == nil || !c.listener.resembles(point.endpoint) {
			options.skip()
		} else {
			c.listener.addOptions(c.output, point.kind, point.config, options)
		}
	}
	for _, point := range c.transports {
		if rest := point.config.unreadRecursive(); len(rest) > 0 {
			c.clusterDoc.note("spec.listener", "Without counterpart, of %s: %s.", point.description, strings.Join(rest, ", "))
		}
	}
	c.listener.finish(c.output, "certificate", "key")
}

// port returns the port number of a Crossbar.io endpoint, and whether it has a valid one. The field may name an environment
// variable.
func (c *crossbar) port(endpoint *value) (int32, bool) {
	text := endpoint.stringField("port")
	if name, variable := strings.CutPrefix(text, "$"); variable {
		if text, variable = c.in.LookupEnv(strings.Trim(name, "{}")); !variable {
			c.clusterDoc.note("spec.listener.port", "was in the environment variable %s", strings.Trim(name, "{}"))
			text = "8080"
		}
	}
	n, err := strconv.ParseFloat(text, 64) // JSON numbers may be written as floats
	return int32(n), err == nil && n >= 1 && n <= 65535
}

// convertPaths converts the services that a Crossbar.io web transport serves on its paths.
func (c *crossbar) convertPaths(point accessPoint, above string, paths *value) {
	names, services := paths.objectFields()
	for i, service := range services {
		path := above + "/" + strings.Trim(names[i], "/")
		at := point
		at.description += ", path " + path
		switch kind := service.stringField("type"); kind {
		case "websocket":
			c.addAccessPoint(at, kind, service)
			continue
		case "websocket-proxy":
			c.addProxy(at, service)
			continue
		case "longpoll":
			at.auth = service.object("auth")
			c.accessPoints = append(c.accessPoints, at)
			c.listener.longPoll(c.output, path, service.object("options"))
		case "path":
			c.convertPaths(point, strings.TrimSuffix(path, "/"), service.object("paths"))
		case "caller", "publisher", "webhook":
			c.recordBridge(point, path, kind, service)
		default:
			c.clusterDoc.note("spec.listener", "Without counterpart: the path %s (%s). Any web server can serve it.", path, kind)
		}
		service.skip()
	}
}

// addProxy adds an accessPoint for a websocket-proxy path. It uses the realms and authentication of the proxy's backend,
// which must be a Unix socket of this node.
func (c *crossbar) addProxy(point accessPoint, from *value) {
	from.skip("backends")
	for _, backend := range from.objects("backends") {
		if socket, ok := c.sockets[backend.object("endpoint").stringField("path")]; ok {
			point.workerScope, point.auth, point.kind, point.config = socket.workerScope, socket.auth, "websocket", from
			c.accessPoints = append(c.accessPoints, point)
			return
		}
	}
	c.warn("spec.listener", "The proxy at %s is left out: its backend is no Unix socket of this node.", point.description)
}

// addAccessPoint records a WebSocket or RawSocket transport, unless it accepts only Crossbar.io's proxy workers.
func (c *crossbar) addAccessPoint(point accessPoint, kind string, from *value) {
	point.kind, point.config, point.auth = kind, from, from.object("auth")
	point.auth.skip() // converted later, by convertAuth
	from.skip("type", "id", "serializers", "serializer", "url", "debug", "debug_wamp")
	options := from.object("options")
	if point.auth != nil && len(point.auth.names) > 0 && !slices.ContainsFunc(point.auth.names, func(name string) bool { return !strings.HasSuffix(name, "-proxy") }) {
		point.auth.skip() // only proxy workers can log in here, not clients
		options.skip()
		return
	}
	c.accessPoints = append(c.accessPoints, point)
}
