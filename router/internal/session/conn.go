package session

import (
	"context"
	"io"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Conn is the part of a connection that a session uses. transport.Conn implements it, and documents its methods.
type Conn interface {
	Format() wamp.Format
	Info() *transport.Info
	Via() *backlog.Via

	ReadMessage() ([]byte, error)
	ReadOrSuspend(resume func()) ([]byte, error)
	// ReceiveLimit returns 0 if the limit is not known.
	ReceiveLimit() int
	SetRatePolicy(transport.RatePolicy)
	Wake()
	Left()
	Joined()

	Send(m *wamp.Message) error
	SendVia(via *backlog.Via, m *wamp.Message) error
	SendShared(via *backlog.Via, message *transport.Shared) error
	// SendLimit returns 0 if only the router's memory limits the size of a message.
	SendLimit() int
	Output() transport.Output
	Full() bool
	WaitRoom(ctx context.Context) error
	FarBehind() bool
	SpareBuffer() int64
	AllowPauses()

	// Liveness returns nil if the connection supports no checks of liveness.
	Liveness() liveness.Conn
	LacksHeartbeats() bool
	PeerClosed() bool
	Close()
	CloseWith(code transport.CloseCode, reason string)
	OnEnd(last func(why error) *wamp.Message)
}

// ConnDefaults implements the methods of Conn for a connection that has no socket and no buffer, reads no messages and gets
// no events. The connections of NewRequest embed it.
type ConnDefaults struct{}

func (ConnDefaults) ReadMessage() ([]byte, error)                     { return nil, io.EOF }
func (ConnDefaults) ReadOrSuspend(func()) ([]byte, error)             { return nil, io.EOF }
func (ConnDefaults) ReceiveLimit() int                                { return 0 }
func (ConnDefaults) SetRatePolicy(transport.RatePolicy)               {}
func (ConnDefaults) Wake()                                            {}
func (ConnDefaults) Left()                                            {}
func (ConnDefaults) Joined()                                          {}
func (ConnDefaults) SendShared(*backlog.Via, *transport.Shared) error { return nil }
func (ConnDefaults) SendLimit() int                                   { return 0 }
func (ConnDefaults) Output() transport.Output                         { return transport.UnbufferedOutput() }
func (ConnDefaults) Full() bool                                       { return false }
func (ConnDefaults) WaitRoom(context.Context) error                   { return nil }
func (ConnDefaults) FarBehind() bool                                  { return false }
func (ConnDefaults) SpareBuffer() int64                               { return 0 }
func (ConnDefaults) AllowPauses()                                     {}
func (ConnDefaults) Liveness() liveness.Conn                          { return nil }
func (ConnDefaults) LacksHeartbeats() bool                            { return false }
func (ConnDefaults) PeerClosed() bool                                 { return false }
func (ConnDefaults) Close()                                           {}
func (ConnDefaults) CloseWith(transport.CloseCode, string)            {}
func (ConnDefaults) OnEnd(func(why error) *wamp.Message)              {}
