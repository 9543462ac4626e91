package eventloop

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// maxPending limits the output that Conn.Write buffers, in bytes. Ordinary writers wait long before this limit, but
// crypto/tls answers some messages by itself, whether or not the peer reads.
const maxPending = 64 << 10

var errPending = errors.New("too much output is pending")

// output is the writing side of a Conn.
type output struct {
	mu      sync.Mutex    // locked after Conn.mu
	pending []byte        // accepted by Write; the loop writes it when the socket has room
	blocked atomic.Bool   // there are pending bytes
	written chan struct{} // closed when pending is empty; nil without waiters
	err     error         // the first write error
}

// finish clears the pending bytes, because they were written or writing has failed with err, and wakes AwaitWritten. Called
// with mu held.
func (o *output) finish(err error) {
	if o.err == nil {
		o.err = err
	}
	o.pending = nil
	o.blocked.Store(false)
	if o.written != nil {
		close(o.written)
		o.written = nil
	}
}

// Pending reports whether bytes that Write has accepted are still waiting for room in the socket.
func (c *Conn) Pending() bool { return c.out.blocked.Load() }

// TryWrite writes as much of b as the socket accepts without blocking, and returns the number of bytes. An error is returned
// by the next Write.
func (c *Conn) TryWrite(b []byte) int {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	if c.Pending() {
		return 0
	}
	return c.send(b)
}

// Write implements net.Conn. It buffers the bytes that the socket does not accept, up to 64 KiB. Call AwaitWritten before
// writing more.
func (c *Conn) Write(b []byte) (int, error) {
	o := &c.out
	o.mu.Lock()
	defer o.mu.Unlock()
	n := 0
	if !c.Pending() {
		n = c.send(b)
	}
	if len(o.pending)+len(b)-n > maxPending {
		o.finish(errPending)
	}
	if n == len(b) || o.err != nil {
		return n, o.err
	}
	o.pending = append(o.pending, b[n:]...)
	o.blocked.Store(true)
	c.writePending() // retry, since the loop ignored the socket becoming writable until blocked was set
	return len(b), o.err
}

// send makes one write system call, and returns the number of bytes written. Called with out.mu held.
func (c *Conn) send(b []byte) int {
	if c.out.err != nil || len(b) == 0 {
		return 0
	}
	n, errno := socket.WriteFD(c.fd, b)
	if errno != 0 && errno != syscall.EAGAIN {
		c.out.finish(os.NewSyscallError("write", errno))
	}
	return n
}

// writePending writes until the socket is full. Called with out.mu held.
func (c *Conn) writePending() {
	for o := &c.out; len(o.pending) > 0; {
		n := c.send(o.pending)
		if n == 0 {
			return
		}
		o.pending = o.pending[n:]
	}
	c.out.finish(nil)
}

// AwaitWritten blocks while output is pending. It returns the first error of writing.
func (c *Conn) AwaitWritten() error {
	o := &c.out
	o.mu.Lock()
	defer o.mu.Unlock()
	for c.Pending() {
		if o.written == nil {
			o.written = make(chan struct{})
		}
		written := o.written
		o.mu.Unlock()
		<-written
		o.mu.Lock()
	}
	return o.err
}

// CloseWrite closes the sending half. Call AwaitWritten before.
func (c *Conn) CloseWrite() error {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	if c.out.err != nil {
		return c.out.err
	}
	return closeWrite(c.fd)
}
