package httpapi

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// exchange implements session.Conn for the session of one HTTP request. It stores the first answer that the dealer or broker
// sends.
type exchange struct {
	session.ConnDefaults
	info           *transport.Info
	via            backlog.Via
	responseMemory *responseReservation
	answers        chan *answer // has a capacity of 1
}

// answer is a RESULT, a PUBLISHED or an ERROR.
type answer struct {
	error   string // the URI of an ERROR
	id      wamp.ID
	payload wamp.Payload
	buffer  *budget.Buffer // holds the payload, if it is not nil
}

// free releases the memory of the payload for other requests. Nothing may refer to the payload afterwards.
func (a *answer) free() {
	a.buffer.Free()
	a.buffer = nil
	a.payload = wamp.Payload{}
}

// Send stores m as the request's answer, unless an answer is already stored. It drops progressive results, since the client
// gets only one response.
func (e *exchange) Send(m *wamp.Message) error {
	a := &answer{id: m.ID, payload: m.Payload}
	switch m.Type {
	case wamp.Result:
		if part, _ := m.Dict.Bool("progress"); part {
			return nil
		}
	case wamp.Error:
		a.error = strings.Clone(m.URI)
	case wamp.Abort:
		text, _ := m.Dict.Str("message")
		a.error, a.payload = m.URI, wamp.MustPayload(wamp.JSON, []any{text}, nil)
	}
	if !e.responseMemory.take(a.payload.Size()) {
		return transport.ErrOverflow
	}
	a.buffer = budget.NewBuffer(a.payload.Size())
	a.payload.Args = a.buffer.Add(a.payload.Args)
	a.payload.Kwargs = a.buffer.Add(a.payload.Kwargs)
	select {
	case e.answers <- a:
	default: // answered already
	}
	return nil
}

// SendVia implements session.Conn.
func (e *exchange) SendVia(_ *backlog.Via, m *wamp.Message) error { return e.Send(m) }

// Format, Info and Via implement session.Conn.
func (e *exchange) Format() wamp.Format   { return wamp.JSON }
func (e *exchange) Info() *transport.Info { return e.info }
func (e *exchange) Via() *backlog.Via     { return &e.via }
