package session

import (
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

// While the router does not read a connection, the client's pings and its renewals of leases and tokens wait unseen behind
// its other messages.

// tokenRenewalMargin is how long before its token expires a client must be read, so that a renewal arrives in time. The router
// begins to end a session up to a minute before the expiry.
const tokenRenewalMargin = 90 * time.Second

// MayStayUnread reports whether the router may leave the connection unread for more than a few seconds. It may not if that
// could cost the client a lease or its session, or if the client has gone and its registrations must end. Call it only during
// Handler.Handle.
func (s *Session) MayStayUnread() bool {
	return s.RunningJobs == nil && !s.tokenExpiresSoon() && !s.mayMissPongs() && !s.PeerClosed()
}

func (s *Session) tokenExpiresSoon() bool {
	if s.handler == nil {
		return false
	}
	expiry := s.handler.TokenExpiry()
	return !expiry.IsZero() && time.Until(expiry) < tokenRenewalMargin
}

// mayMissPongs reports whether the client may close its WebSocket connection for lack of pongs while it is not read.
//
// A client gets heartbeats only once it has pinged, and its first ping may be among the unread input. Sending them to every
// client would lose data: if the client has exited, its kernel answers with a reset and discards what it has not sent yet.
func (s *Session) mayMissPongs() bool {
	if s.conn.Info().Protocol != transport.WebSocket {
		return false
	}
	return s.conn.LacksHeartbeats() || s.needsOwnPongs()
}

// needsOwnPongs reports whether the client's WebSocket library is known to ping by default, and to close the connection unless a
// pong repeats the ping's payload. Heartbeats do not satisfy such a library. This applies to Autobahn|Python and to Python's
// package websockets.
func (s *Session) needsOwnPongs() bool {
	return s.plainAutobahn.Load() || strings.Contains(s.conn.Info().Header.Get("User-Agent"), " websockets/")
}
