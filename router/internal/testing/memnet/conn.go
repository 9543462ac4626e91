package memnet

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// window is the number of unacknowledged bytes at which a write to a connection blocks.
const window = 512 << 10

// flow is one direction of a connection: a queue of segments, each with its arrival time. One goroutine reads and one writes. Net.mu
// guards all fields.
type flow struct {
	net      *Net
	from, to *Host
	segments []segment
	last     time.Time // arrival time of the last segment
	unread   int       // bytes that were sent but not yet read
	unacked  int       // bytes that were read, but whose acknowledgment the network blocks
	received uint32    // bytes that were read
	sender   sender
	broken   *reset
	stopped  bool // the network drops this direction permanently
	aborted  bool // the network has reset both ends
	// rejected is the only end that a firewall has reset, or nil.
	rejected *Host
	// lose, if not nil, selects the next write that vanishes; see Connection.LoseWrite.
	lose []byte
	// sourcePort and dialedPort are set only in the flow that starts at the dialing side.
	sourcePort, dialedPort int

	readEnd, writeEnd        bool // whether the reader or the writer has closed its end
	readDeadline, writeUntil time.Time
	readable, room           chan struct{} // readable wakes the reader, and room wakes the writer
	back                     *flow         // the opposite direction of the same connection
}

// reset is a TCP reset. A host sends one if it does not know the connection or has closed its end.
type reset struct {
	by, to *Host
	at     time.Time
}

type segment struct {
	at      time.Time
	bytes   []byte // empty at the end of the stream
	dropped bool   // the segment exceeds the path's MTU and does not arrive
}

// newFlows creates the two directions of a connection.
func (n *Net) newFlows(from, to *Host) (there, back *flow) {
	add := func(from, to *Host) *flow {
		f := &flow{net: n, from: from, to: to, readable: make(chan struct{}, 1), room: make(chan struct{}, 1)}
		n.flows[f] = struct{}{}
		return f
	}
	there, back = add(from, to), add(to, from)
	there.back, back.back = back, there
	return there, back
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// hold delays all segments in transit until at least the given time.
func (f *flow) hold(until time.Time) {
	for i := range f.segments {
		if f.segments[i].at.Before(until) {
			f.segments[i].at = until
		}
	}
	if f.last.Before(until) && len(f.segments) > 0 {
		f.last = until
	}
	wake(f.readable)
}

// credit frees the part of the window that lost acknowledgments had used up, and wakes the writer.
func (f *flow) credit() {
	f.unacked = 0
	wake(f.room)
}

// reset sends a TCP reset from one host to another. It breaks both directions for the receiver.
func (f *flow) reset(by, to *Host) {
	for _, f := range []*flow{f, f.back} {
		if f.broken == nil {
			f.broken = &reset{by, to, time.Now().Add(f.net.transit())}
		}
		wake(f.readable)
		wake(f.room)
	}
}

// failed reports whether a reset has reached the given end of the connection. If a reset is in transit, failed also
// returns its arrival time.
func (f *flow) failed(end *Host) (bool, time.Time) {
	if f.aborted || f.rejected == end {
		return true, time.Time{}
	}
	r := f.broken
	if r == nil || r.to != end || !f.net.passes(r.by, r.to) || f.towards(end).stopped {
		return false, time.Time{}
	}
	return !r.at.After(time.Now()), r.at
}

func (f *flow) push(b []byte) {
	path := f.net.path(f.from, f.to)
	at := time.Now().Add(f.net.transit() + path.Delay)
	if at.Before(f.last) {
		at = f.last
	}
	at = at.Add(path.sendingTime(len(b)))
	f.last = at
	f.segments = append(f.segments, segment{at: at, bytes: b, dropped: path.drops(len(b))})
	wake(f.readable)
}

// take copies bytes that have arrived into b. If there are none, it returns how long to wait; 0 means until the reader is woken.
func (f *flow) take(b []byte) (n int, wait time.Duration, err error) {
	now := time.Now()
	later := func(at time.Time) bool {
		if !at.After(now) {
			return false
		}
		if d := at.Sub(now); wait == 0 || d < wait {
			wait = d
		}
		return true
	}
	broken, at := f.failed(f.to)
	switch {
	case f.readEnd || f.to.gone:
		return 0, 0, net.ErrClosed
	case !f.readDeadline.IsZero() && !later(f.readDeadline):
		return 0, 0, os.ErrDeadlineExceeded
	case broken:
		return 0, 0, syscall.ECONNRESET
	}
	later(at)
	if len(f.segments) == 0 || !f.passes() || f.segments[0].dropped || later(f.segments[0].at) {
		return 0, wait, nil
	}
	s := &f.segments[0]
	if len(s.bytes) == 0 {
		return 0, 0, io.EOF
	}
	n = copy(b, s.bytes)
	if s.bytes = s.bytes[n:]; len(s.bytes) == 0 {
		f.segments = f.segments[1:]
	}
	f.unread -= n
	f.received += uint32(n)
	if !f.back.passes() {
		f.unacked += n
	}
	wake(f.room)
	return n, 0, nil
}

func (f *flow) read(b []byte) (int, error) {
	for {
		f.net.mu.Lock()
		n, wait, err := f.take(b)
		f.net.mu.Unlock()
		if n > 0 || err != nil {
			return n, err
		}
		await(f.readable, wait)
	}
}

func await(woken chan struct{}, most time.Duration) {
	if most == 0 {
		<-woken
		return
	}
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-woken:
	case <-timer.C:
	}
}

func (f *flow) write(b []byte) (int, error) {
	done := 0
	for done < len(b) {
		f.net.mu.Lock()
		n, wait, err := f.put(b[done:])
		f.net.mu.Unlock()
		done += n
		if err != nil {
			return done, err
		}
		if n == 0 {
			await(f.room, wait)
		}
	}
	return done, nil
}

// put sends as much of b as fits in the window. If nothing fits, it returns how long to wait; 0 means until the writer is woken.
func (f *flow) put(b []byte) (n int, wait time.Duration, err error) {
	broken, at := f.failed(f.from)
	switch {
	case f.writeEnd || f.from.gone:
		return 0, 0, net.ErrClosed
	case !f.writeUntil.IsZero() && !f.writeUntil.After(time.Now()):
		return 0, 0, os.ErrDeadlineExceeded
	case broken:
		return 0, 0, syscall.ECONNRESET
	}
	if f.lose != nil && bytes.Contains(b, f.lose) {
		f.lose = nil
		return len(b), 0, nil
	}
	n = min(len(b), window-f.unread-f.unacked)
	if n <= 0 {
		for _, end := range []time.Time{f.writeUntil, at} {
			if d := time.Until(end); !end.IsZero() && (wait == 0 || d < wait) {
				wait = d
			}
		}
		return 0, wait, nil
	}
	if f.net.path(f.from, f.to).BytesPerSecond > 0 {
		n = min(n, narrowSegment)
	}
	f.push(append([]byte(nil), b[:n]...))
	f.unread += n
	f.countSegment()
	f.net.sent[direction{f.from.ip, f.to.ip}] += n
	// The receiving host answers with a reset if it has restarted, or its end of the connection is closed.
	if now := f.net.hosts[f.to.ip]; f.broken == nil && (now != f.to && f.net.passes(f.from, now) || (f.readEnd || f.to.gone) && f.passes()) {
		f.reset(now, f.from)
	}
	return n, 0, nil
}

// endpoint is one end of a connection.
type endpoint struct {
	net           *Net
	in, out       *flow
	local, remote net.Addr
	once          sync.Once
}

func (c *endpoint) Read(b []byte) (int, error) { return c.in.read(b) }

func (c *endpoint) Write(b []byte) (int, error) { return c.out.write(b) }

func (c *endpoint) LocalAddr() net.Addr { return c.local }

func (c *endpoint) RemoteAddr() net.Addr { return c.remote }

// PeerClosed reports whether the end of the stream or a reset has arrived, as POLLRDHUP does.
func (c *endpoint) PeerClosed() bool {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	f := c.in
	if broken, _ := f.failed(f.to); broken || f.readEnd {
		return true
	}
	return f.writeEnd && !f.last.After(time.Now()) && f.passes()
}

// Close sends the end of the stream after the bytes already written, or a reset if received bytes are unread.
func (c *endpoint) Close() error {
	err := net.ErrClosed
	c.once.Do(func() {
		c.net.mu.Lock()
		defer c.net.mu.Unlock()
		err = nil
		c.in.readEnd, c.out.writeEnd = true, true
		wake(c.in.readable)
		wake(c.out.room)
		if len(c.in.segments) > 0 && c.net.passes(c.out.from, c.out.to) {
			c.out.reset(c.out.from, c.out.to)
		} else {
			c.out.push(nil)
		}
		c.in.segments = nil
		if c.out.readEnd {
			delete(c.net.flows, c.in)
			delete(c.net.flows, c.out)
		}
	})
	return err
}

func (c *endpoint) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

func (c *endpoint) SetReadDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.in.readDeadline = t
	wake(c.in.readable)
	return nil
}

func (c *endpoint) SetWriteDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.out.writeUntil = t
	wake(c.out.room)
	return nil
}

// listener accepts connections on one port of a host.
type listener struct {
	host  *Host
	port  int
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func (h *Host) listenAt(port int) (*listener, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if port == 0 {
		h.nextPort++
		port = h.nextPort
	}
	if h.ports[port] != nil {
		return nil, fmt.Errorf("listen %s:%d: %w", h.ip, port, syscall.EADDRINUSE)
	}
	l := &listener{host: h, port: port, conns: make(chan net.Conn, 128), done: make(chan struct{})}
	h.ports[port] = l
	return l, nil
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() {
		l.host.net.mu.Lock()
		delete(l.host.ports, l.port)
		l.host.net.mu.Unlock()
		close(l.done)
		for {
			select {
			case c := <-l.conns:
				_ = c.Close()
			default:
				return
			}
		}
	})
	return nil
}

func (l *listener) Addr() net.Addr { return l.host.address(l.port) }

// connect opens a connection. If the peer does not answer, connect retries after 1 s, then after 2 s, and so on, as TCP does, until
// the context ends.
func (h *Host) connect(ctx context.Context, address string) (net.Conn, error) {
	again := time.Second
	for {
		conn, wait, err := h.tryConnect(address)
		if wait < 0 {
			wait = again
			again *= 2
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			if conn != nil {
				_ = conn.Close()
			}
			return nil, fmt.Errorf("dial %s: %w", address, ctx.Err())
		}
		if conn != nil {
			return conn, nil
		}
		if err != nil {
			return nil, fmt.Errorf("dial %s: %w", address, err)
		}
	}
}

// tryConnect makes one connection attempt. It returns a connection or an error, and the delay after which the dialer learns that
// outcome. A negative delay means that the peer does not answer.
func (h *Host) tryConnect(address string) (conn net.Conn, after time.Duration, err error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.gone {
		return nil, n.transit(), net.ErrClosed
	}
	if n.Balance != nil {
		if address, err = n.Balance(h, address); err != nil {
			return nil, n.transit(), err
		}
	}
	to, port := n.at(address)
	if to != nil && n.path(h, to).rejects {
		return nil, n.transit(), syscall.ECONNREFUSED
	}
	if to == nil || !n.passes(h, to) || !n.passes(to, h) || n.path(h, to).blocks(port) {
		return nil, -1, nil
	}
	after = n.transit() + n.transit() + n.path(h, to).Delay + n.path(to, h).Delay
	l := to.ports[port]
	if l == nil || to.gone || len(l.conns) == cap(l.conns) {
		return nil, after, syscall.ECONNREFUSED
	}
	h.nextPort++
	there, back := n.newFlows(h, to)
	there.sourcePort = h.nextPort
	there.dialedPort = port
	here, far := h.address(h.nextPort), l.Addr()
	there.last = time.Now().Add(after)
	l.conns <- &endpoint{net: n, in: there, out: back, local: far, remote: here}
	return &endpoint{net: n, in: back, out: there, local: here, remote: far}, after, nil
}
