package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// ending is who has ended a session, and how. It is set before Handler.Leave is called.
type ending uint8

const (
	endedByRouter ending = iota
	endedByGoodbye
	endedAbruptly
)

// endingOf returns the ending of a session that was in a phase, and whose last message is farewell or nil.
func endingOf(from phase, farewell *wamp.Message) ending {
	switch {
	case from == leaving:
		return endedByRouter
	case farewell != nil && farewell.Type == wamp.Goodbye:
		return endedByGoodbye
	}
	return endedAbruptly
}

// Ending reports whether the client has ended the session with GOODBYE, or the session has ended without any GOODBYE.
// Neither holds if the router said GOODBYE first. Only during Handler.Leave.
func (s *Session) Ending() (clientSaidGoodbye, abrupt bool) {
	return s.ending == endedByGoodbye, s.ending == endedAbruptly
}
