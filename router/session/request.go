package session

import (
	"context"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// NewRequest returns a session for requests that do not arrive in WAMP messages. Dealer and broker
// treat it like that of a client. It is in no list, and it ends when its last user forgets it. ctx
// ends when the answers are no longer wanted. Call Admitted before its first request.
func NewRequest(ctx context.Context, cfg Config, conn Conn) *Session {
	return &Session{cfg: cfg.withDefaults(), conn: conn, format: conn.Format(), ctx: ctx, ID: wamp.RandomID()}
}

// Admitted opens a session of NewRequest.
func (s *Session) Admitted(realm string, identity auth.Identity, access *atomic.Pointer[auth.Realm]) {
	s.Realm, s.Identity, s.Access = realm, identity, access
	s.protocol.phase.Store(joined)
}

// Announce sets the features of a session of NewRequest. Call it before Admitted.
func (s *Session) Announce(f Features) { s.protocol.Features = f }

// Handling sets the request that dealer or broker handle next. An authorizer gets its options.
func (s *Session) Handling(m *wamp.Message) { s.in = *m }

// RefusedInMinority notifies the connection of a session of NewRequest that a router without a majority refuses its call.
// It may be called from any goroutine.
func (s *Session) RefusedInMinority() {
	if conn, ok := s.conn.(contract.MinorityObserver); ok {
		conn.RefusedInMinority()
	}
}
