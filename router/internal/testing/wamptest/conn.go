package wamptest

import (
	"bytes"
	"context"
	"io"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Conn is a fake session.Conn. The session reads the frames that the test feeds, and Conn records the messages that the session sends.
type Conn struct {
	format wamp.Format
	frames chan []byte
	wake   chan struct{}
	via    backlog.Via
	info   transport.Info

	mu     sync.Mutex
	sent   []*Message
	closed bool
	code   transport.CloseCode
	room   chan struct{} // non-nil while the send buffer is full; closed when it has room again
}

// NewConn returns a Conn that reports RawSocket as its transport.
func NewConn(f wamp.Format) *Conn {
	return NewConnOf(f, transport.Info{Protocol: transport.RawSocket, Subprotocol: "wamp.2." + f.String()})
}

// NewConnOf returns a Conn that reports info as its transport.
func NewConnOf(f wamp.Format, info transport.Info) *Conn {
	return &Conn{format: f, frames: make(chan []byte, 1024), wake: make(chan struct{}, 1), info: info}
}

// Feed queues frames for the session to read.
func (c *Conn) Feed(frames ...[]byte) {
	for _, f := range frames {
		c.frames <- f
	}
}

// FeedMessage encodes a message and queues it for the session to read.
func (c *Conn) FeedMessage(m *wamp.Message) { c.Feed(wamp.Append(nil, c.format, m)) }

// Hangup simulates that the peer closes the connection. The session reads io.EOF after the queued frames.
func (c *Conn) Hangup() { close(c.frames) }

// Sent returns the messages that the session has sent since the last call of Sent.
func (c *Conn) Sent() []*Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	sent := c.sent
	c.sent = nil
	return sent
}

// SetFull sets whether the connection reports a full send buffer.
func (c *Conn) SetFull(full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case full && c.room == nil:
		c.room = make(chan struct{})
	case !full && c.room != nil:
		close(c.room)
		c.room = nil
	}
}

// Format implements session.Conn.
func (c *Conn) Format() wamp.Format { return c.format }

// Info implements session.Conn.
func (c *Conn) Info() *transport.Info { return &c.info }

// ReadMessage implements session.Conn.
func (c *Conn) ReadMessage() ([]byte, error) {
	select {
	case frame, ok := <-c.frames:
		if !ok {
			return nil, io.EOF
		}
		return frame, nil
	case <-c.wake:
		return nil, transport.ErrWoken
	}
}

// ReadOrSuspend implements session.Conn. It never suspends.
func (c *Conn) ReadOrSuspend(func()) ([]byte, error) { return c.ReadMessage() }

// Wake implements session.Conn.
func (c *Conn) Wake() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Joined implements session.Conn. It does nothing, because this connection has no size limit to raise.
func (c *Conn) Joined() {}

// Left implements session.Conn.
func (c *Conn) Left() {}

// OnEnd implements session.Conn. It does nothing, because only the session or the test ends this connection.
func (c *Conn) OnEnd(func(error) *wamp.Message) {}

// Via implements session.Conn.
func (c *Conn) Via() *backlog.Via { return &c.via }

// SendVia implements session.Conn: it does not wait for a flush.
func (c *Conn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.Send(m) }

// Send implements session.Conn.
func (c *Conn) Send(m *wamp.Message) error {
	payload, err := m.Payload.In(c.format)
	if err != nil {
		return err
	}
	own := *m
	own.Payload = payload
	kept := &Message{}
	if err := wamp.Decode(c.format, wamp.Append(nil, c.format, &own), &kept.Message); err != nil {
		return err
	}
	return c.keep(kept)
}

// SendShared implements session.Conn: it does not wait for a flush.
func (c *Conn) SendShared(_ *backlog.Via, message *transport.Shared) error {
	kept := &Message{}
	if err := wamp.Decode(c.format, bytes.Clone(message.Encoded), &kept.Message); err != nil {
		return err
	}
	return c.keep(kept)
}

// keep records a sent message for Sent.
func (c *Conn) keep(m *Message) (err error) {
	if m.Args, m.Kwargs, err = m.Payload.Decode(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return transport.ErrClosed
	}
	c.sent = append(c.sent, m)
	return nil
}

// Full implements session.Conn.
func (c *Conn) Full() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.room != nil
}

// FarBehind implements session.Conn.
func (c *Conn) FarBehind() bool { return c.Full() }

// Output implements session.Conn. A test that needs the session's send queue overrides it.
func (c *Conn) Output() transport.Output { return SynchronousOutput() }

// SynchronousOutput returns the Output of a connection without a buffer, whose session defers no message.
func SynchronousOutput() transport.Output {
	out := transport.UnbufferedOutput()
	out.Synchronous = true
	return out
}

// These methods of session.Conn describe a connection without limits and without checks of liveness.
func (c *Conn) SendLimit() int                     { return 0 }
func (c *Conn) ReceiveLimit() int                  { return 0 }
func (c *Conn) SpareBuffer() int64                 { return 0 }
func (c *Conn) SetRatePolicy(transport.RatePolicy) {}
func (c *Conn) AllowPauses()                       {}
func (c *Conn) Liveness() liveness.Conn            { return nil }
func (c *Conn) LacksHeartbeats() bool              { return false }

// PeerClosed implements session.Conn.
func (c *Conn) PeerClosed() bool { return false }

// WaitRoom implements session.Conn.
func (c *Conn) WaitRoom(ctx context.Context) error {
	c.mu.Lock()
	room := c.room
	c.mu.Unlock()
	if room == nil {
		return nil
	}
	select {
	case <-room:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close implements session.Conn.
func (c *Conn) Close() { c.CloseWith(transport.CloseNormal, "") }

// CloseWith implements session.Conn.
func (c *Conn) CloseWith(code transport.CloseCode, _ string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.closed, c.code = true, code
	}
}

// CloseCode returns the code of the first call of Close or CloseWith.
func (c *Conn) CloseCode() transport.CloseCode {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.code
}

// Closed reports whether the session has closed the connection.
func (c *Conn) Closed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}
