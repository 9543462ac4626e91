package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// endKind says which side ended a session, and whether it sent GOODBYE. It is set before Handler.Leave is called.
type endKind uint8

const (
	endedByRouter endKind = iota
	endedByGoodbye
	endedAbruptly
	// endedBySilence is set as soon as reading fails, and classifyEnd does not replace it.
	endedBySilence
)

// classifyEnd classifies the end of a session. from is the session's phase before it closed, and farewell is the router's last
// message, or nil.
func classifyEnd(from phase, farewell *wamp.Message) endKind {
	switch {
	case from == leaving:
		return endedByRouter
	case farewell != nil && farewell.Type == wamp.Goodbye:
		return endedByGoodbye
	}
	return endedAbruptly
}

// EndedAbruptly reports whether the session has ended without any GOODBYE. It is valid only during Handler.Leave.
func (s *Session) EndedAbruptly() bool { return s.endKind == endedAbruptly }

// EndedBySilence reports whether the router has dropped the connection because the client no longer answered. It is valid only
// during Handler.Leave.
func (s *Session) EndedBySilence() bool { return s.endKind == endedBySilence }

// EndedByRouter reports whether the router said GOODBYE first. It is valid only during Handler.Leave.
func (s *Session) EndedByRouter() bool { return s.endKind == endedByRouter }
