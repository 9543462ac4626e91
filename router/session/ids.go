package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// GivenID returns the id that the session gets for a registration or subscription with a public id.
func (s *Session) GivenID(public wamp.ID) wamp.ID {
	if s.OwnIDs {
		return ExchangeID(public, s.ID)
	}
	return public
}

// ExchangeID turns a public id into the id of a session with OwnIDs, and that id back into the public one. Session
// ids are random, so no two sessions get the same id, and any replica finds the public id without a table.
func ExchangeID(id, session wamp.ID) wamp.ID {
	const bits = wamp.MaxID - 1
	return ((id-1)^(session-1))&bits + 1
}
