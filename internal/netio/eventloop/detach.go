package eventloop

import (
	"os"
	"syscall"
)

// An event loop gains nothing while each pass handles one message, and its epoll adds a tenth to the cost of that message.
// So a few connections of such a loop may be detached: their readers wait in Go's poller instead. So may connections with
// large messages, because each such message needs its own write however busy the loop is.

const (
	// quietPassesToDetach is the number of consecutive passes of the event loop that serve at most one connection, after which
	// connections may leave the loop and wait in Go's poller.
	quietPassesToDetach = 64
	// maxDetached is how many connections may wait in Go's poller instead of the loop. The others stay, so that the loop notices
	// when the load grows.
	maxDetached = 4
	// maxDetachedLarge is how many connections may wait in Go's poller before even a connection with large messages must stay in the
	// event loop. Each connection outside the loop needs a second descriptor.
	maxDetachedLarge = 64
)

// detachedSocket holds a duplicate of a socket's descriptor, with which the connection's reader waits in Go's poller instead of the
// event loop.
type detachedSocket struct {
	file  *os.File
	raw   syscall.RawConn
	large bool
}

// countPass updates the count of consecutive passes of the event loop that serve at most one connection. Called with mu
// held.
func (l *Loop) countPass() {
	if l.newInput.n > 1 || l.leftoverInput.n > 0 {
		l.quietPasses.Store(0)
	} else if l.quietPasses.Load() < quietPassesToDetach {
		l.quietPasses.Add(1)
	}
}

// Detach tries to move the connection's input from the event loop to Go's poller, and reports whether it did. large is
// true for a connection with large messages. Until Reattach, the reader must use ReadDetached.
func (c *Conn) Detach(large bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.loop
	if c.closed || c.expired || c.deadline != nil || !large && l.quietPasses.Load() < quietPassesToDetach {
		return false
	}
	if n := l.detachedConns.Add(1); n <= maxDetached || large && n <= maxDetachedLarge {
		c.detached = l.poller.detach(c.fd, c.id)
	}
	if c.detached == nil {
		l.detachedConns.Add(-1)
		return false
	}
	c.detached.large = large
	return true
}

// ReadDetached calls read at once and then whenever there is input, until read returns true. ReadDetached returns false if the
// reader must call Reattach, because the loop is busy, a deadline was set, or the connection is ending.
func (c *Conn) ReadDetached(read func(uintptr) bool) bool {
	c.mu.Lock()
	s := c.detached
	c.mu.Unlock()
	return s != nil && (s.large || c.loop.quietPasses.Load() >= quietPassesToDetach) && s.raw.Read(read) == nil
}

// Reattach reverts Detach, so that the event loop watches the input again. Any goroutine may call it, but not from within
// the callback of ReadDetached.
func (c *Conn) Reattach() {
	c.mu.Lock()
	s := c.detached
	if s != nil && !c.closed {
		c.readable = true
		c.loop.poller.attach(c.fd, c.id)
	}
	c.detached = nil
	c.mu.Unlock()
	if s != nil {
		_ = s.file.Close() // ends ReadDetached
		c.loop.detachedConns.Add(-1)
	}
}
