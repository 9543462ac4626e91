package eventloop

import (
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// ErrWouldBlock is the error of Conn.Read when no input has arrived. It is a temporary net.Error, so
// a tls.Conn can be read again after it.
var ErrWouldBlock error = wouldBlock{}

type wouldBlock struct{}

func (wouldBlock) Error() string   { return "no input has arrived" }
func (wouldBlock) Timeout() bool   { return false }
func (wouldBlock) Temporary() bool { return true }

// Conn is a connection of a loop. It is a net.Conn whose Read and Write never wait, so a tls.Conn
// above it never waits while it holds a lock. AwaitInput and AwaitWritten wait.
type Conn struct {
	loop          *Loop
	id            uint64 // identifies the connection in epoll events, since descriptors are reused
	fd            int    // used with mu or out.mu held
	local, remote net.Addr
	reader        Reader
	nextInQueue   *Conn // the next connection in a queue; guarded by that queue's lock
	hungUp        atomic.Bool

	mu              sync.Mutex
	input           sync.Cond
	deadline        *time.Timer
	detached        *detachedSocket // non-nil while Go's poller, and not the loop, waits for input
	backloggedSteps uint8           // consecutive calls of Reader.Step that left input unread
	readable        bool            // epoll has reported input since the socket was last found empty
	urgent          bool            // the peer has sent TCP urgent data, at which a read stops early
	expired         bool            // the read deadline has passed
	parked          bool            // the reader waits for input
	closed          bool            // set with mu and out.mu held

	out output
}

// Start makes the event loop call r.Step for further input. next says when the first call is due. The caller must not use
// r.Via(), which batches the reader's writes, afterwards.
func (c *Conn) Start(r Reader, next NextStep) {
	c.reader = r
	r.Via().Flush()
	c.park(next)
}

// park queues the next call of Reader.Step if it is due, and otherwise marks the connection as waiting for input.
func (c *Conn) park(next NextStep) {
	if next == Never {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if next == AfterOthers || c.ready() {
		c.schedule(next)
	} else {
		c.parked = true
	}
}

// ready reports whether Read may return something other than ErrWouldBlock. Called with mu held.
func (c *Conn) ready() bool { return c.readable || c.expired || c.closed }

// schedule queues the connection for its next call of Reader.Step. Called with mu held.
func (c *Conn) schedule(next NextStep) {
	if c.closed { // use a new goroutine, since the loop may have ended
		go func() { c.Start(c.reader, c.reader.Step()) }()
		return
	}
	if c.trackFlooding(next) {
		c.loop.floodReaders.add(c)
		return
	}
	c.loop.enqueue(c, next)
}

// signal ends all waits for input. Called with mu held.
func (c *Conn) signal() {
	c.input.Broadcast()
	if c.parked {
		c.parked = false
		c.schedule(OnInput)
	}
}

func (c *Conn) notify(e event) {
	if e.writable && c.Pending() {
		c.out.mu.Lock()
		c.writePending()
		c.out.mu.Unlock()
	}
	if e.hungUp {
		c.hungUp.Store(true)
	}
	if e.readable {
		c.mu.Lock()
		c.readable, c.urgent = true, c.urgent || e.urgent
		c.signal()
		c.mu.Unlock()
	}
}

// Read implements net.Conn. It returns ErrWouldBlock instead of waiting.
func (c *Conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.expired:
		return 0, os.ErrDeadlineExceeded
	case len(b) == 0:
		return 0, nil
	case !c.readable && c.detached == nil:
		return 0, ErrWouldBlock
	}
	n, errno := socket.ReadFD(c.fd, b)
	switch {
	case errno == syscall.EAGAIN:
		c.readable = false
		return 0, ErrWouldBlock
	case errno != 0:
		return 0, os.NewSyscallError("read", errno)
	case n == 0:
		return 0, io.EOF
	}
	// A short read means that the socket is empty (epoll(7)), so no further read is needed to get EAGAIN. There are two
	// exceptions: a read stops early at urgent data, and an EOF that arrived with the last bytes gets no epoll event of its
	// own.
	c.readable = n == len(b) || c.urgent || c.hungUp.Load()
	return n, nil
}

// AwaitInput blocks until Read is worth another try.
func (c *Conn) AwaitInput() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.ready() {
		c.input.Wait()
	}
}

// PeerClosed reports whether either side has closed the connection, even while input is unread.
func (c *Conn) PeerClosed() bool { return c.hungUp.Load() }

// SetReadDeadline implements net.Conn. If the Reader is waiting for input at the deadline, its Step is called.
func (c *Conn) SetReadDeadline(t time.Time) error {
	defer c.Reattach()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.clearDeadline()
	switch left := time.Until(t); {
	case t.IsZero():
	case left <= 0:
		c.expired = true
		c.signal()
	default:
		var timer *time.Timer
		timer = time.AfterFunc(left, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.deadline == timer {
				c.expired = true
				c.signal()
			}
		})
		c.deadline = timer
	}
	return nil
}

func (c *Conn) clearDeadline() {
	if c.deadline != nil {
		c.deadline.Stop()
	}
	c.deadline, c.expired = nil, false
}

// SetWriteDeadline implements net.Conn. It has no effect, since Write does not wait.
func (c *Conn) SetWriteDeadline(time.Time) error { return nil }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// Close implements net.Conn. It drops pending output and ends all waits.
func (c *Conn) Close() error {
	c.mu.Lock()
	c.out.mu.Lock()
	again := c.closed
	c.closed = true
	c.out.finish(net.ErrClosed)
	c.out.mu.Unlock()
	c.hungUp.Store(true)
	c.clearDeadline()
	c.signal()
	c.mu.Unlock()
	if again {
		return net.ErrClosed
	}
	c.Reattach()
	c.loop.poller.remove(c.fd)
	closeSocket(c.fd)
	c.loop.remove(c)
	return nil
}
