package simulation

import (
	"context"
	"io"
	"sync"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simConn is the connection of a client to its router, as a session.Conn in an event loop. Messages take no time. The
// router reads one in each event, and the client reads after the event in which the router has written.
type simConn struct {
	session.ConnDefaults
	node *simNode
	// receive passes a message to the client.
	receive func(*wamp.Message)
	// mayBlock reports that the dealer can make the reader wait, so that the reader needs a goroutine.
	mayBlock bool

	unread []simMessage
	// next is the message of the current event, until the session has taken it.
	next *simMessage
	// resume runs the reader until it has no input.
	resume func()
	// scheduled reports that an event for the reader is planned. reading reports that the reader runs or is blocked.
	scheduled bool
	reading   bool
	woken     bool
	ended     bool
	via       backlog.Via
	info      transport.Info

	mu sync.Mutex
	// room is closed when the connection is no longer full. It is nil unless the connection is full.
	room chan struct{}
}

// simMessage is a message that a client sends. If bytes is nil, it stands for the end of the connection.
type simMessage struct {
	bytes []byte
	// needsStep is true if the router handles the message in a step of its control loop.
	needsStep bool
	// piece is true for a later part of a progressive call, for which the dealer may start a goroutine.
	piece bool
	// read, if it is not nil, is called right before the router handles the message.
	read func()
}

func encodeMessage(m *wamp.Message) []byte { return wamp.Append(nil, wamp.MessagePack, m) }

// write sends a message of the client.
func (c *simConn) write(m simMessage) {
	c.unread = append(c.unread, m)
	c.schedule()
}

func (c *simConn) schedule() {
	if !c.scheduled && !c.reading && !c.ended && (len(c.unread) > 0 || c.woken) {
		c.scheduled = true
		c.node.net.after(0, c.read)
	}
}

// read is the event in which the router reads one message.
func (c *simConn) read() {
	n := c.node
	if n.dead || n.paused || n.isBusy() && len(c.unread) > 0 && c.unread[0].needsStep {
		n.input(func() { n.net.after(0, c.read) })
		return
	}
	n.net.bubble.advanceClock()
	c.scheduled = false
	c.woken = false
	c.reading = true
	piece := false
	if len(c.unread) > 0 {
		c.next = &c.unread[0]
		c.unread = c.unread[1:]
		piece = c.next.piece
	}
	if c.mayBlock {
		n.net.bubble.spawn(c.runReader)
	} else {
		c.runReader()
	}
	if c.mayBlock || piece {
		synctest.Wait()
	}
}

// readNow makes the router read the next message within the current event. The reader must not block.
func (c *simConn) readNow() {
	c.next = &c.unread[0]
	c.unread = c.unread[1:]
	c.resume()
}

func (c *simConn) runReader() {
	c.resume()
	c.post(func() {
		c.reading = false
		c.schedule()
	})
}

func (c *simConn) post(f func()) {
	bubble := c.node.net.bubble
	bubble.post(&bubble.posts, 0, f)
}

// fill makes the connection full for a while. The client still gets what the router has written.
func (c *simConn) fill(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.room != nil {
		return
	}
	room := make(chan struct{})
	c.room = room
	c.node.net.after(d, func() {
		c.node.net.bubble.advanceClock()
		c.mu.Lock()
		c.room = nil
		c.mu.Unlock()
		close(room)
		synctest.Wait()
	})
}

// deliver passes a message of the router to the client.
func (c *simConn) deliver(message []byte) {
	var m wamp.Message
	err := wamp.Decode(wamp.MessagePack, message, &m)
	switch {
	case err != nil && m.Type == wamp.Invocation && m.ID == 0:
		c.node.net.fail("P7: an INVOCATION was written before REGISTERED: %v", err)
	case err != nil:
		c.node.net.fail("a client cannot decode a message: %v", err)
	case !c.node.dead:
		c.receive(&m)
	}
}

// The remaining methods implement session.Conn.

func (c *simConn) ReadMessage() ([]byte, error) { return c.ReadOrSuspend(c.resume) }

func (c *simConn) ReadOrSuspend(resume func()) ([]byte, error) {
	c.resume = resume
	m := c.next
	if m == nil {
		return nil, transport.ErrSuspended
	}
	c.next = nil
	c.via.Flush()
	if m.read != nil {
		m.read()
	}
	if m.bytes == nil {
		c.ended = true
		return nil, io.EOF
	}
	return m.bytes, nil
}

func (c *simConn) SendShared(_ *backlog.Via, m *transport.Shared) error { return c.Send(&m.Message) }

func (c *simConn) Send(m *wamp.Message) error {
	message := encodeMessage(m)
	c.post(func() { c.deliver(message) })
	return nil
}

func (c *simConn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.Send(m) }

func (c *simConn) Wake() {
	c.post(func() {
		c.woken = true
		c.schedule()
	})
}

func (c *simConn) Full() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.room != nil
}

func (c *simConn) WaitRoom(ctx context.Context) error {
	if ctx != c.node.net.bubble.ctx { // a piece of a progressive call is waiting; it enters the cluster next, so an event must wake it
		return simWaiter{c.node, 5 * time.Millisecond}.WaitRoom(ctx)
	}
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

func (c *simConn) Format() wamp.Format      { return wamp.MessagePack }
func (c *simConn) Info() *transport.Info    { return &c.info }
func (c *simConn) Via() *backlog.Via        { return &c.via }
func (c *simConn) Output() transport.Output { return wamptest.SynchronousOutput() }
