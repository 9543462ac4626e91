package session

import (
	"crypto/tls"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Crossbar reports whether the session's realm currently imitates Crossbar.io where that differs from the WAMP
// specification. It may be called from any goroutine.
func (s *Session) Crossbar() bool { return s.Access != nil && s.Access.Load().Crossbar() }

// TrustLevel returns the current trust level of the session's role; ok is false if the role has none. The level is sent in
// INVOCATION and EVENT (WAMP advanced profile, "Call Trust Levels", "Publication Trust Levels"). It may be called from any
// goroutine.
func (s *Session) TrustLevel() (level uint64, ok bool) {
	return s.Role().TrustLevel()
}

// CheckURI returns why a URI or a pattern from the client is invalid, as a text for the client, or
// nil. Every URI in a request is checked here. It may be called from any goroutine.
func (s *Session) CheckURI(uri string, match wamp.Match) error { return s.cfg.URIs.Check(uri, match) }

// URIFits returns an error if uri is too long, and checks nothing else. It is used for fields such as the reason of GOODBYE,
// where many clients send a sentence instead of a URI.
func (s *Session) URIFits(uri string) error { return s.cfg.URIs.Fits(uri) }

// Attribute returns an attribute that the client sent in HELLO.Details, or how it was authenticated
// (authmethod, authprovider). It returns "" when there is none. It may be called from any
// goroutine.
func (s *Session) Attribute(name string) string {
	switch name {
	case "authmethod":
		return s.Identity.Method
	case "authprovider":
		return s.Identity.Provider
	}
	if s.attributes == nil {
		return ""
	}
	for _, attribute := range *s.attributes {
		if attribute.Name == name {
			return attribute.Value
		}
	}
	return ""
}

// Has reports whether the client announced all features in f.
func (s *Session) Has(f Features) bool { return s.protocol.Features.Has(f) }

// Continues reports whether the CALL that is being handled continues an earlier call with the same id (WAMP advanced
// profile, "Progressive Call Invocations"). That call may have ended. The result is valid only during Handler.Handle.
func (s *Session) Continues() bool { return s.continuesCall }

// Info returns the properties of the connection.
func (s *Session) Info() *transport.Info { return s.conn.Info() }

// Transport returns the description of the connection in the session meta API: its "type", its
// "protocol" in WAMP's terms, the "peer" as network:address, and on an encrypted connection "tls",
// the version of TLS.
func (s *Session) Transport() map[string]any {
	info := s.conn.Info()
	out := map[string]any{"type": string(info.Protocol), "protocol": info.Subprotocol}
	if info.Peer != nil {
		out["peer"] = info.Peer.Network() + ":" + info.Peer.String()
	}
	if info.TLS != nil {
		out["tls"] = tls.VersionName(info.TLS.Version)
	}
	return out
}

// SaidGoodbye reports whether the client itself has ended the session with GOODBYE. It may be called from any goroutine.
func (s *Session) SaidGoodbye() bool { return s.saidGoodbye.Load() }
