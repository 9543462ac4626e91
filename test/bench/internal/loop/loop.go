// Package loop serves many connections with one thread. Each step waits for events, reads from each readable socket, and then writes to
// each socket with pending output, with one system call each. This minimizes a client's cost, and batches writes as efficient clients
// do.
package loop

import (
	"errors"
	"fmt"
	"syscall"
	"time"
)

const chunk = 256 << 10 // the maximum size of one read, in bytes

// Handler processes received bytes, and returns how many of them were complete messages. b is valid only during the call.
type Handler func(c *Conn, b []byte) (used int, err error)

// Tunnel converts between the bytes of messages and those of a socket. Both methods append to dst.
type Tunnel interface {
	Open(dst, sealed []byte) ([]byte, error)
	Seal(dst, messages []byte) ([]byte, error)
}

// Conn is a connection in a loop. Out holds the bytes to be written. Call Flush after appending to Out.
type Conn struct {
	Out []byte
	// Closed, when set, is called when the connection is lost.
	Closed func()
	// Tunnel, when set, encrypts the connection.
	Tunnel Tunnel

	loop    *Loop
	fd      int
	handle  Handler
	rest    []byte // an incomplete message, kept for the next read
	sealed  []byte // encrypted output that has not been written yet
	dirty   bool
	blocked bool // the socket's send buffer was full at the last write
	armed   bool // the loop waits for the socket to become writable
}

// Loop is an epoll event loop that serves a set of connections from one thread.
type Loop struct {
	epoll  int
	conns  map[int32]*Conn
	dirty  []*Conn
	events [512]syscall.EpollEvent
	shared []byte

	accept   func(fd int)
	listener int32
}

// New makes an empty loop.
func New() (*Loop, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("making an epoll set: %w", err)
	}
	return &Loop{epoll: fd, conns: map[int32]*Conn{}, shared: make([]byte, chunk), listener: -1}, nil
}

// Add adds a socket to the loop. early holds the bytes that were already read from the socket.
func (l *Loop) Add(fd int, early []byte, handle Handler) (*Conn, error) {
	if err := syscall.SetNonblock(fd, true); err != nil {
		return nil, err
	}
	c := &Conn{loop: l, fd: fd, handle: handle, rest: early}
	l.conns[int32(fd)] = c
	return c, l.watch(fd, syscall.EPOLL_CTL_ADD, syscall.EPOLLIN)
}

// Listen adds a listening socket to the loop, which calls accept for each new connection.
func (l *Loop) Listen(fd int, accept func(fd int)) error {
	l.listener, l.accept = int32(fd), accept
	return l.watch(fd, syscall.EPOLL_CTL_ADD, syscall.EPOLLIN)
}

func (l *Loop) watch(fd, op int, events uint32) error {
	return syscall.EpollCtl(l.epoll, op, fd, &syscall.EpollEvent{Events: events, Fd: int32(fd)})
}

// Step waits up to wait for socket events, and handles them. An error concerns one connection, which is then closed.
func (l *Loop) Step(wait time.Duration) error {
	n, err := syscall.EpollWait(l.epoll, l.events[:], int(max(wait, 0)/time.Millisecond))
	if err != nil && !errors.Is(err, syscall.EINTR) {
		return fmt.Errorf("waiting for sockets: %w", err)
	}
	for i := range max(n, 0) {
		e := &l.events[i]
		if e.Fd == l.listener {
			if fd, _, err := syscall.Accept4(int(e.Fd), syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC); err == nil {
				l.accept(fd)
			}
			continue
		}
		c := l.conns[e.Fd]
		if c == nil {
			continue
		}
		if e.Events&syscall.EPOLLOUT != 0 {
			c.blocked = false
			c.Flush()
		}
		if e.Events&^syscall.EPOLLOUT != 0 {
			if err := c.read(); err != nil {
				l.drop(c)
				return err
			}
		}
	}
	return l.FlushAll()
}

// read reads once, and keeps an incomplete message for the next read.
func (c *Conn) read() error {
	if c.Tunnel != nil {
		return c.readSealed()
	}
	if len(c.rest) == 0 {
		n, err := c.receive(c.loop.shared)
		if n == 0 || err != nil {
			return err
		}
		used, err := c.handle(c, c.loop.shared[:n])
		c.rest = append(c.rest[:0], c.loop.shared[used:n]...)
		return err
	}
	have := len(c.rest)
	if cap(c.rest)-have < chunk {
		c.rest = append(make([]byte, 0, 2*have+chunk), c.rest...)
	}
	n, err := c.receive(c.rest[have:cap(c.rest)])
	if n == 0 || err != nil {
		return err
	}
	c.rest = c.rest[:have+n]
	return c.handleRest()
}

// readSealed is like read, for a connection with a Tunnel.
func (c *Conn) readSealed() error {
	n, err := c.receive(c.loop.shared)
	if n == 0 || err != nil {
		return err
	}
	if c.rest, err = c.Tunnel.Open(c.rest, c.loop.shared[:n]); err != nil {
		return err
	}
	return c.handleRest()
}

func (c *Conn) handleRest() error {
	used, err := c.handle(c, c.rest)
	c.rest = c.rest[:copy(c.rest, c.rest[used:])]
	return err
}

func (c *Conn) receive(b []byte) (int, error) {
	n, err := syscall.Read(c.fd, b)
	switch {
	case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EINTR):
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("reading: %w", err)
	case n == 0:
		return 0, errors.New("the other side closed a connection")
	}
	return n, nil
}

// Flush schedules Out to be written at the end of the current step.
func (c *Conn) Flush() {
	if !c.dirty {
		c.dirty = true
		c.loop.dirty = append(c.loop.dirty, c)
	}
}

// FlushAll writes the pending output of all connections, as far as their sockets accept it.
func (l *Loop) FlushAll() (err error) {
	for _, c := range l.dirty {
		c.dirty = false
		if e := c.write(); e != nil {
			l.drop(c)
			err = e
		}
	}
	l.dirty = l.dirty[:0]
	return err
}

func (l *Loop) drop(c *Conn) {
	delete(l.conns, int32(c.fd))
	_ = syscall.Close(c.fd)
	c.blocked = true
	if c.Closed != nil {
		c.Closed()
	}
}

func (c *Conn) write() error {
	if c.Tunnel == nil {
		return c.send(&c.Out)
	}
	if len(c.Out) > 0 {
		var err error
		if c.sealed, err = c.Tunnel.Seal(c.sealed, c.Out); err != nil {
			return err
		}
		c.Out = c.Out[:0]
	}
	return c.send(&c.sealed)
}

// send makes one write system call, and leaves the unwritten bytes in out.
func (c *Conn) send(out *[]byte) error {
	if c.blocked || len(*out) == 0 {
		return nil
	}
	n, err := syscall.Write(c.fd, *out)
	if err != nil && !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.EINTR) {
		return fmt.Errorf("writing: %w", err)
	}
	left := copy(*out, (*out)[max(n, 0):])
	*out = (*out)[:left]
	events := uint32(syscall.EPOLLIN)
	if c.blocked = left > 0; c.blocked {
		events |= syscall.EPOLLOUT
	}
	if c.blocked == c.armed {
		return nil
	}
	c.armed = c.blocked
	return c.loop.watch(c.fd, syscall.EPOLL_CTL_MOD, events)
}
