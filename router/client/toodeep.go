package client

import (
	"errors"
	"log/slog"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// handleUndecoded handles a message that wamp.Decode has refused. Arguments that are nested too deeply fail only their call
// or event. Any other cause is returned as an error, which ends the session. Routers can deliver such arguments, because a
// big number at their nesting limit needs one more level in CBOR. reads is true if this goroutine should keep reading the
// connection.
func (s *session) handleUndecoded(m *wamp.Message, cause error) (reads bool, err error) {
	if fault, ok := errors.AsType[*wamp.DecodeError](cause); !ok || !fault.TooDeep {
		return false, cause
	}
	m.Payload = wamp.MustPayload(s.format, []any{cause.Error()}, nil)
	switch m.Type {
	case wamp.Invocation:
		s.fail(m.Request, "", argumentError{cause}, nil)
		return true, nil
	case wamp.Event:
		s.dropEvent(m.ID, cause)
		return true, nil
	case wamp.Result:
		if isProgressive(m) || m.Dict.Raw == nil { // if the details did not decode, the result may be progressive
			s.cancel(m.Request)
		}
		// Fail the call with the error that a router sends for a result that is nested too deeply.
		*m = wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: m.Request, URI: wamp.ErrInvalidArgument, Payload: m.Payload}
	}
	return s.handle(m)
}

// dropEvent logs an event that cannot be decoded, and reports a gap to the Follow subscriptions of its topic.
func (s *session) dropEvent(subscription wamp.ID, cause error) {
	s.mu.Lock()
	subs := s.topics[subscription]
	s.mu.Unlock()
	for _, sub := range subs {
		slog.Warn("dropping a WAMP event that cannot be read", "topic", sub.uri, "error", cause)
		sub.queue.addGap()
	}
}
