package eventloop

import (
	"os"
	"syscall"
)

// A loop gains nothing while each turn has one message, and its epoll adds a tenth to the cost of that
// message. So a few connections of such a loop may be solo: their readers wait in Go's poller. The same
// holds for connections with large messages, which need a write each however busy the loop is.

const (
	// calmTurns is the number of turns in a row with one step, from which on connections may be solo.
	calmTurns = 64
	// maxSolo is how many may be. The turns of the others show when the load grows.
	maxSolo = 4
	// maxLarge is the limit for connections with large messages. Each takes a second descriptor.
	maxLarge = 64
)

// solo is a second descriptor of a socket, in Go's poller.
type solo struct {
	file  *os.File
	raw   syscall.RawConn
	large bool
}

// countTurn records whether the next turn is calm. Called with mu held.
func (l *Loop) countTurn() {
	if l.fresh.n > 1 || l.busy.n > 0 {
		l.calm.Store(0)
	} else if l.calm.Load() < calmTurns {
		l.calm.Add(1)
	}
}

// BeginSolo makes the connection solo if the loop permits it, and reports whether it is. Until EndSolo the
// loop ignores its input, and its reader must use ReadSolo.
func (c *Conn) BeginSolo(large bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.loop
	if c.closed || c.expired || c.deadline != nil || !large && l.calm.Load() < calmTurns {
		return false
	}
	if n := l.solos.Add(1); n <= maxSolo || large && n <= maxLarge {
		c.solo = l.poller.detach(c.fd, c.id)
	}
	if c.solo == nil {
		l.solos.Add(-1)
		return false
	}
	c.solo.large = large
	return true
}

// ReadSolo calls read, and again whenever there is input, until it reports true. ReadSolo reports false
// instead when the reader has to call EndSolo: the loop is busy, a deadline was set, or the connection ends.
func (c *Conn) ReadSolo(read func(uintptr) bool) bool {
	c.mu.Lock()
	s := c.solo
	c.mu.Unlock()
	return s != nil && (s.large || c.loop.calm.Load() >= calmTurns) && s.raw.Read(read) == nil
}

// EndSolo returns the input to the loop. Any goroutine may call it, except from read of ReadSolo.
func (c *Conn) EndSolo() {
	c.mu.Lock()
	s := c.solo
	if s != nil && !c.closed {
		c.readable = true
		c.loop.poller.attach(c.fd, c.id)
	}
	c.solo = nil
	c.mu.Unlock()
	if s != nil {
		_ = s.file.Close() // ends ReadSolo
		c.loop.solos.Add(-1)
	}
}
