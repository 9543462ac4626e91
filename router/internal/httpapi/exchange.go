package httpapi

import (
	"context"
	"io"
	"strings"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// exchange implements session.Conn for the session of one HTTP request. It stores the first answer that the dealer or broker
// sends.
type exchange struct {
	info           *transport.Info
	via            backlog.Via
	responseMemory *responseReservation
	answers        chan *answer // has a capacity of 1

	refusedInMinority atomic.Bool
}

var _ session.MinorityObserver = (*exchange)(nil)

// RefusedInMinority records that the call was refused because this router is on the minority side of a network partition. It
// implements session.MinorityObserver.
func (e *exchange) RefusedInMinority() { e.refusedInMinority.Store(true) }

// answer is a RESULT, a PUBLISHED or an ERROR.
type answer struct {
	error   string // the URI of an ERROR
	id      wamp.ID
	payload wamp.Payload
	buffer  *budget.Buffer // holds the payload, if it is not nil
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

// SendEncoded implements session.Conn. It does nothing, because only events are sent already encoded.
func (e *exchange) SendEncoded([]byte) error { return nil }

// Output implements transport.OutputReporter.
func (e *exchange) Output() transport.Output { return transport.UnbufferedOutput() }

// Format, Info and Via implement session.Conn.
func (e *exchange) Format() wamp.Format   { return wamp.JSON }
func (e *exchange) Info() *transport.Info { return e.info }
func (e *exchange) Via() *backlog.Via     { return &e.via }

// The other methods of session.Conn do nothing, because the session of an HTTP request reads no messages and has no send
// queue.
func (e *exchange) ReadMessage() ([]byte, error)          { return nil, io.EOF }
func (e *exchange) Wake()                                 {}
func (e *exchange) Left()                                 {}
func (e *exchange) Joined()                               {}
func (e *exchange) Full() bool                            { return false }
func (e *exchange) WaitRoom(context.Context) error        { return nil }
func (e *exchange) PeerClosed() bool                      { return false }
func (e *exchange) Close()                                {}
func (e *exchange) CloseWith(transport.CloseCode, string) {}
func (e *exchange) OnEnd(func(why error) *wamp.Message)   {}
