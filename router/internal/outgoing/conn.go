package outgoing

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// conn implements session.Conn for the built-in callee of an HTTP service. It passes each message from the dealer to a
// callback.
type conn struct {
	session.ConnDefaults
	receive func(*wamp.Message) error
	info    transport.Info
	via     backlog.Via
}

func (c *conn) Send(m *wamp.Message) error                    { return c.receive(m) }
func (c *conn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.receive(m) }
func (c *conn) Format() wamp.Format                           { return wamp.JSON }
func (c *conn) Info() *transport.Info                         { return &c.info }
func (c *conn) Via() *backlog.Via                             { return &c.via }

// Output implements session.Conn. The callback gets each message on the sender's goroutine.
func (c *conn) Output() transport.Output {
	out := transport.UnbufferedOutput()
	out.Synchronous = true
	return out
}
