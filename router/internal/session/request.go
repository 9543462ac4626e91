package session

import (
	"context"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// NewRequest returns a session for requests that do not arrive as WAMP messages, such as HTTP requests. The dealer and the
// broker treat it like a client's session. It appears in no session list, and needs no closing. Cancel ctx when the answers
// are no longer wanted. Call Admitted before the first request.
func NewRequest(ctx context.Context, cfg Config, conn Conn) *Session {
	return &Session{cfg: cfg.withDefaults(), conn: conn, format: conn.Format(), ctx: ctx, ID: wamp.RandomID()}
}

// Admitted sets the realm and identity of a session from NewRequest, and opens the session.
func (s *Session) Admitted(realm string, identity auth.Identity, access *atomic.Pointer[auth.Realm]) {
	s.Realm, s.Identity, s.Access = realm, identity, access
	s.protocol.phase.Store(joined)
}

// Announce sets the client features of a session from NewRequest. Call it before Admitted.
func (s *Session) Announce(f Features) { s.protocol.Features = f }

// Handling sets the request that the dealer or the broker handles next, so that an authorizer receives the request's
// options.
func (s *Session) Handling(m *wamp.Message) { s.in = *m }
