package outgoing

import (
	"context"
	"io"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// conn implements session.Conn for the built-in callee of an HTTP service. It passes each message from the dealer to a
// callback.
type conn struct {
	receive func(*wamp.Message) error
	info    transport.Info
	via     backlog.Via
}

func (c *conn) Send(m *wamp.Message) error                    { return c.receive(m) }
func (c *conn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.receive(m) }
func (c *conn) Format() wamp.Format                           { return wamp.JSON }
func (c *conn) Info() *transport.Info                         { return &c.info }
func (c *conn) Via() *backlog.Via                             { return &c.via }

// The other methods of session.Conn do nothing: the callee gets no events, and there is no socket or buffer.
func (c *conn) SendEncoded([]byte) error              { return nil }
func (c *conn) ReadMessage() ([]byte, error)          { return nil, io.EOF }
func (c *conn) Wake()                                 {}
func (c *conn) Left()                                 {}
func (c *conn) Joined()                               {}
func (c *conn) Full() bool                            { return false }
func (c *conn) WaitRoom(context.Context) error        { return nil }
func (c *conn) PeerClosed() bool                      { return false }
func (c *conn) Close()                                {}
func (c *conn) CloseWith(transport.CloseCode, string) {}
func (c *conn) OnEnd(func(why error) *wamp.Message)   {}
