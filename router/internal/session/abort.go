package session

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// abort passes the refusal r to the callback Config.Ended, and returns the ABORT for it. It returns nil if the client has
// closed the connection. While Router.Join may be running, goroutines other than the connection's reader must use
// abortJoining instead.
func (s *Session) abort(r *Refusal) *wamp.Message {
	if r.URI == "" {
		return nil
	}
	s.report(r, s.handler != nil && !s.leaveCalled)
	return s.abortMessage(r)
}

// abortJoining reports a refusal during the log-in, and returns the ABORT for it. Unlike abort, it does not read the
// session's realm and id, which Router.Join may be setting on another goroutine.
func (s *Session) abortJoining(r *Refusal) *wamp.Message {
	s.report(r, false)
	return s.abortMessage(r)
}

func (s *Session) abortMessage(r *Refusal) *wamp.Message {
	details := map[string]any{"message": strings.ToValidUTF8(r.Message, "?")}
	last := &wamp.Message{Type: wamp.Abort, URI: r.URI, Dict: wamp.MustDict(s.format, details)}
	if len(r.Args) > 0 {
		details["args"] = r.Args
	}
	if len(r.Kwargs) > 0 {
		details["kwargs"] = r.Kwargs
	}
	if dict, err := wamp.NewDict(s.format, details); err == nil {
		last.Dict = dict
	}
	return last
}

func goodbye(reason string) *wamp.Message { return &wamp.Message{Type: wamp.Goodbye, URI: reason} }

// Refuse answers a request of the client with ERROR. text is the ERROR's only argument, and is left out if the message would
// exceed the client's maximum message size.
func (s *Session) Refuse(of wamp.MessageType, request wamp.ID, uri, text string) {
	refusal := &wamp.Message{
		Type: wamp.Error, Of: of, Request: request, URI: uri,
		Payload: wamp.MustPayload(s.format, []any{strings.ToValidUTF8(text, "?")}, nil),
	}
	if errors.Is(s.Send(refusal), transport.ErrTooLarge) {
		refusal.Payload = wamp.Payload{}
		_ = s.Send(refusal)
	}
}

// sendClosing sends an ABORT or GOODBYE. If that exceeds the maximum message size that a RawSocket client has announced, its
// text is shortened or left out.
func (s *Session) sendClosing(m *wamp.Message) {
	if !s.Finishes() {
		s.gate.close()
	}
	for errors.Is(s.sendInOrder(nil, m), transport.ErrTooLarge) && !m.Dict.Empty() {
		text, _ := m.Dict.Str("message")
		if text = firstHalf(text); text == "" {
			m.Dict = wamp.Dict{}
			continue
		}
		m.Dict = wamp.MustDict(s.format, map[string]any{"message": text})
	}
}

// firstHalf returns the first half of text, cut at a rune boundary, or "" if that would be shorter than 32 bytes.
func firstHalf(text string) string {
	n := len(text) / 2
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	if n < 32 {
		return ""
	}
	return text[:n]
}

// closingMessage returns the ABORT or GOODBYE to send when the transport closes the connection with the given error. It
// returns nil if no message is needed, for example because the session has already ended. It never blocks, since it may run
// on the goroutine whose message exceeded a limit.
func (s *Session) closingMessage(why error) *wamp.Message {
	uri := ""
	var end *transport.CloseError
	switch {
	case errors.As(why, &end) && end.Code == transport.CloseGoingAway:
		uri, why = wamp.CloseSystemShutdown, errors.New(end.Reason)
	case errors.Is(why, transport.ErrOverflow):
		uri = wamp.ErrPayloadSizeExceeded
	case errors.Is(why, transport.ErrStalled), errors.Is(why, transport.ErrSilent):
		uri = wamp.ErrTimeout
	case errors.Is(why, transport.ErrNoMemory):
		uri = wamp.ErrUnavailable
	default:
		return nil
	}
	from := s.protocol.Closed()
	if from == leaving || from == closed || s.betweenSessions(from) {
		return nil
	}
	s.cfg.Logger.Debug("session ended with its connection", "reason", uri, "message", why)
	last := s.abortMessage(&Refusal{URI: uri, Message: why.Error()})
	if from == joined && uri == wamp.CloseSystemShutdown {
		last.Type = wamp.Goodbye
	}
	return last
}
