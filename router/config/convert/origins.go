package convert

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

// allowOrigins records the WebSocket origins that one transport in the input file allows.
func (l *listener) allowOrigins(o *output, origins []string) {
	if slices.Contains(origins, "*") {
		l.anyOrigin = true
		return
	}
	var valid []string
	for _, origin := range origins {
		if origin = strings.ToLower(origin); origin != "file://" {
			origin = strings.TrimSuffix(origin, "/") // browsers send Origin without a trailing slash
		}
		if transport.CheckOrigins([]string{origin}) != nil {
			o.warn("spec.listener.webSocket", "The origin %q is left out: write each one in full, or like https://*.example.com.", origin)
		} else if !slices.Contains(valid, origin) {
			valid = append(valid, origin)
		}
	}
	l.origins = append(l.origins, valid)
}

// setOrigins sets the listener's allowedOrigins to the intersection of the transports' allowed origins.
func (l *listener) setOrigins(o *output) {
	allowed := &o.cluster.Spec.Listener.WebSocket.AllowedOrigins
	switch {
	case l.anyOrigin && len(l.origins) == 0:
		*allowed = []string{"*"}
		o.clusterDoc.note("spec.listener.webSocket", "pages of all sites, as before")
	case l.anyOrigin:
		o.hint("one transport accepted pages of all sites and another did not: decide on spec.listener.webSocket.allowedOrigins")
	}
	for _, origin := range slices.Concat(l.origins...) {
		if slices.ContainsFunc(l.origins, func(of []string) bool { return !slices.Contains(of, origin) }) {
			o.warn("spec.listener.webSocket", "The origin %q is left out, since only some transports accepted it: decide on allowedOrigins.", origin)
		} else if !slices.Contains(*allowed, origin) {
			*allowed = append(*allowed, origin)
		}
	}
}
