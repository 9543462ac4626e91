package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// A call can cross the router's GOODBYE on the connection. It is not executed, but the router cannot refuse it:
// libraries take any message after GOODBYE for a protocol violation. So GOODBYE itself states whether the calls that
// the client still has open were executed. The statement is its reason, because libraries hide its details. A client
// has to ask for that, since existing programs expect wamp.close.system_shutdown.

// repeatsCallsKey is the entry of HELLO.Details.authextra by which a client states that it reconnects after GOODBYE,
// and repeats the calls that were not executed.
const repeatsCallsKey = "repeats_calls"

// goodbyeReason returns the reason to send in GOODBYE. It is called with welcomeMu held, after the session has ceased to
// be open: the dealer begins no call from then on, and counts a call as open until its answer is sent.
func (s *Session) goodbyeReason(reason string) string {
	if reason != wamp.CloseSystemShutdown || !s.repeatsCalls || s.callsEnded {
		return reason
	}
	h, ok := s.handler.(OpenCalls)
	if ok && h.OpenCalls() == 0 {
		return wamp.CloseDrained
	}
	return reason
}

// beforeEndOfCalls must be called before open calls are ended without an answer, or goodbyeReason would take them
// for answered.
func (s *Session) beforeEndOfCalls() {
	s.welcomeMu.Lock()
	defer s.welcomeMu.Unlock()
	s.callsEnded = true
}
