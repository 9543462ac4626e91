package session

import (
	"errors"
	"net"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ConnectionDropped is the value of Ending.Reason if the router dropped the connection, for example because of a size, time
// or memory limit. No client receives this text.
const ConnectionDropped = "connection dropped"

// Ending describes how the router ended or refused a session.
type Ending struct {
	Peer net.Addr
	// Realm, Session and AuthID are empty when the client had not joined.
	Realm, AuthID string
	Session       wamp.ID
	// Reason is the URI of ABORT or GOODBYE, or ConnectionDropped.
	Reason, Message string
}

// report passes the refusal or the end of a session to Config.Ended. joined is true if the session has a realm and an
// identity.
func (s *Session) report(r *Refusal, joined bool) {
	if s.cfg.Ended == nil || r.Logged || r.URI == wamp.CloseSystemShutdown {
		return
	}
	e := Ending{Peer: s.conn.Info().Peer, Reason: r.URI, Message: r.Message}
	if joined {
		e.Realm, e.Session, e.AuthID = s.Realm, s.ID, s.Identity.AuthID
	}
	s.cfg.Ended(e)
}

// isDroppedByRouter reports whether err means that the router dropped the connection because of a size, time or memory limit.
func isDroppedByRouter(err error) bool {
	for _, why := range []error{transport.ErrOverflow, transport.ErrStalled, transport.ErrSilent, transport.ErrNoMemory} {
		if errors.Is(err, why) {
			return true
		}
	}
	return false
}
