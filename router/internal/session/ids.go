package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// GivenID returns the id to send in REGISTERED or SUBSCRIBED. That is the cluster-wide id in the argument, unless the
// session gets ids that no other session has (OwnIDs).
func (s *Session) GivenID(public wamp.ID) wamp.ID {
	if s.OwnIDs {
		return ExchangeID(public, s.ID)
	}
	return public
}

// ExchangeID converts the cluster-wide id of a registration or subscription to a session-specific id (see Session.OwnIDs).
// It is its own inverse. Session ids are random, so no two sessions get the same id, and any router can recover the
// cluster-wide id without a table.
func ExchangeID(id, session wamp.ID) wamp.ID {
	const bits = wamp.MaxID - 1
	return ((id-1)^(session-1))&bits + 1
}
