package session

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CloseNormal is the GOODBYE reason with which Crossbar.io ends a session normally. Autobahn|Python's components treat any
// other reason as an error.
const CloseNormal = "wamp.close.normal"

// goodbyeReplyReason returns the reason for the GOODBYE with which the router answers the client's GOODBYE.
func (s *Session) goodbyeReplyReason() string {
	if s.Crossbar() {
		return CloseNormal
	}
	return wamp.CloseGoodbyeAndOut
}

// TimeoutURI returns the error URI for a call that has timed out. A realm that imitates Crossbar.io uses
// wamp.error.canceled, except for HTTP requests, which need wamp.error.timeout to get status 504.
func (s *Session) TimeoutURI() string {
	if s.Crossbar() && s.Info().Protocol != transport.HTTP {
		return wamp.ErrCanceled
	}
	return wamp.ErrTimeout
}

// CrossbarTransport describes the connection for the session meta API, with the additional fields that Crossbar.io reports.
// headers becomes the field http_headers_received.
func (s *Session) CrossbarTransport(headers http.Header) map[string]any {
	info, about := s.Info(), s.Transport()
	maps.Copy(about, map[string]any{
		"channel_type": "tcp", "channel_framing": string(info.Protocol), "channel_id": map[string]any{},
		"is_server": true, "is_secure": info.TLS != nil, "peer_cert": nil, "http_cbtid": nil,
		"websocket_protocol": nil, "http_headers_received": nil,
	})
	if info.TLS != nil {
		about["channel_type"] = "tls"
	}
	if info.Protocol == transport.WebSocket {
		about["websocket_protocol"] = info.Subprotocol
	}
	if headers != nil {
		about["http_headers_received"] = HeaderDetails(headers)
	}
	if peer, ok := info.Peer.(*net.TCPAddr); ok {
		network := "tcp6"
		if peer.IP.To4() != nil {
			network = "tcp4"
		}
		about["peer"] = fmt.Sprintf("%s:%s:%d", network, peer.IP, peer.Port)
	}
	return about
}

// HeaderDetails returns HTTP headers as a dictionary, with names in lower case.
func HeaderDetails(headers http.Header) map[string]any {
	details := make(map[string]any, len(headers))
	for name, values := range headers {
		details[strings.ToLower(name)] = strings.ToValidUTF8(strings.Join(values, ", "), "?")
	}
	return details
}

// maxPublicHeader is the maximum size, in bytes, of an HTTP header in PublicTransport. Every router stores these headers for
// each session.
const maxPublicHeader = 256

// PublicTransport returns the description of the connection that other clients may see, in Crossbar.io's format if the realm
// imitates Crossbar.io. It contains no headers with credentials.
func (s *Session) PublicTransport() map[string]any {
	if !s.Crossbar() {
		return s.Transport()
	}
	all := s.Info().Header
	if all == nil {
		return s.CrossbarTransport(nil)
	}
	public := http.Header{}
	for _, name := range []string{"Origin", "User-Agent", "X-Forwarded-For"} {
		if value := strings.Join(all.Values(name), ", "); value != "" {
			// Keep the end of a long value, since proxies append the address that they saw.
			public.Set(name, value[max(0, len(value)-maxPublicHeader):])
		}
	}
	return s.CrossbarTransport(public)
}
