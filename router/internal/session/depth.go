package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// refuseTooDeep handles a message whose arguments exceed the maximum nesting depth. It refuses the request, or rewrites m to
// a CANCEL or ERROR that ends the call. The session continues.
func (s *Session) refuseTooDeep(m *wamp.Message, why string) (Step, *Refusal) {
	step, err := s.protocol.Receive(m)
	switch {
	case err != nil:
		return Ignore, &Refusal{URI: wamp.ErrProtocolViolation, Message: err.Error()}
	case step != Handle && step != Continue:
		return step, nil
	}
	killNoWait := wamp.MustDict(s.format, map[string]any{"mode": "killnowait"})
	switch m.Type {
	case wamp.Call:
		if step == Continue { // cancel a progressive call: its callee has the earlier messages, and cannot get this one
			*m = wamp.Message{Type: wamp.Cancel, Request: m.Request, Dict: killNoWait}
			return Handle, nil
		}
		s.Refuse(wamp.Call, m.Request, wamp.ErrInvalidArgument, why)
	case wamp.Publish:
		if acknowledge, _ := m.Dict.Bool("acknowledge"); acknowledge {
			s.Refuse(wamp.Publish, m.Request, wamp.ErrInvalidArgument, why)
		} else {
			s.handler.PublishRefused(m.URI, why)
		}
	// Turn a YIELD or ERROR into a plain ERROR, so that the caller still gets an answer.
	default:
		uri := wamp.ErrInvalidArgument
		if m.Type == wamp.Error {
			uri = m.URI
		} else if more, _ := m.Dict.Bool("progress"); more && s.Has(CalleeCanceling) { // without INTERRUPT, the callee would keep streaming
			_ = s.Send(&wamp.Message{Type: wamp.Interrupt, Request: m.Request, Dict: killNoWait})
		}
		*m = wamp.Message{
			Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: uri,
			Payload: wamp.MustPayload(s.format, []any{why}, nil),
		}
		return Handle, nil
	}
	return Ignore, nil
}
