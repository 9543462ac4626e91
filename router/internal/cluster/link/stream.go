package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

const (
	// maxFrame is the largest frame for a call: the largest WAMP message and its header.
	maxFrame = 17 << 20
	// maxControl is the largest control message. A list with a million registrations fits.
	maxControl = 256 << 20
	// softLimit is the size of the send buffer, in bytes, at which backpressure begins for senders that are able to wait.
	softLimit = 4 << 20
	// hardLimit is the number of waiting bytes above which the link is closed, because the other
	// side has stopped reading.
	hardLimit = 512 << 20
	// writeChunk is the largest number of bytes in one write. writeWait is how long a write may
	// take.
	writeChunk = 256 << 10
	writeWait  = 10 * time.Second
)

var (
	// ErrClosed is the error for operations on a closed link.
	ErrClosed        = errors.New("link is closed")
	errStreamStalled = fmt.Errorf("%w for %v", linkhealth.ErrStalled, writeWait)
)

// stream is one connection between two replicas. It transports frames with their length. Senders
// append to a buffer, and one goroutine writes everything that has gathered with one system call.
type stream struct {
	conn net.Conn
	sock *socket.Socket
	in   frameReader
	// writes is incremented when a write begins and when it ends, so it is odd during a write.
	writes atomic.Uint64
	// urgent makes the writer begin without yielding the processor first.
	urgent atomic.Bool

	mu            sync.Mutex
	buf           backlog.Buffer
	small         smallFrameBytes
	closed        bool
	writerIdle    bool // the writer goroutine is blocked on the channel wake
	flushPromised bool // a sender will call Flush, so the writer need not be woken
	wake          chan struct{}
	notFull       chan struct{} // closed when the send buffer is no longer full; nil if no sender waits

	protocol int // the version that was agreed in the handshake
	// peerPadding is the number of filler bytes in the other side's handshake reply, which test the path for large packets.
	peerPadding int
	// endToEnd is true if this side has dialed a lifeline, and the other router sees the same source address.
	endToEnd   bool
	connSwitch connSwitch
}

func newStream(conn net.Conn, limit uint32) *stream {
	sock := socket.New(conn)
	return &stream{conn: conn, sock: sock, in: frameReader{conn: sock, max: limit}, wake: make(chan struct{}, 1), connSwitch: newConnSwitch()}
}

// append adds one frame of about size bytes, which encode appends to dst. It never blocks. The
// frame is written soon, or when via is flushed if via is not nil.
func (s *stream) append(via *backlog.Via, size int, encode func(dst []byte) ([]byte, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.queueLocked(size, encode); err != nil {
		return err
	}
	switch {
	case !s.writerIdle:
	case via == nil:
		s.wakeLocked()
	case !s.flushPromised:
		s.flushPromised = true
		via.Promise(s)
	}
	return nil
}

// queue buffers one frame without waking the writer goroutine, so its caller must call Flush. Other senders do not rely on
// that flush.
func (s *stream) queue(size int, encode func(dst []byte) ([]byte, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queueLocked(size, encode)
}

func (s *stream) queueLocked(size int, encode func(dst []byte) ([]byte, error)) error {
	if s.closed {
		return ErrClosed
	}
	to := s.currentBuffer()
	to.EnsureCapacity(4 + size)
	start := len(to.Last)
	buf, err := encode(append(to.Last, 0, 0, 0, 0))
	if err != nil {
		return err
	}
	binary.BigEndian.PutUint32(buf[start:], uint32(len(buf)-start-4))
	to.Last = buf
	s.small.add(len(buf) - start)
	if waiting := s.bufferedBytes(); waiting > hardLimit {
		s.closeLocked()
		return fmt.Errorf("%d MiB wait to be sent: the other router has stopped reading", waiting>>20)
	}
	return nil
}

// Flush implements backlog.Flusher.
func (s *stream) Flush(now bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.flushPromised = false
	if !s.writerIdle || s.buf.Len() == 0 {
		return
	}
	if now && s.sock.Direct() && !s.closed {
		s.writerIdle = false // keeps other goroutines from writing to the socket while mu is released
		var few [2]backlog.Piece
		pieces := s.buf.Take(few[:0])
		s.mu.Unlock()
		rest := s.writeSome(pieces)
		s.mu.Lock()
		s.writerIdle = true
		s.buf.PutBack(rest)
		s.small.shrinkTo(s.bufferedBytes())
		s.signalNotFull()
	}
	if s.buf.Len() > 0 || s.closed {
		s.wakeLocked()
	}
}

// writeSome writes what it can without blocking, and returns the rest.
func (s *stream) writeSome(pieces []backlog.Piece) []backlog.Piece {
	for i := range pieces {
		b := pieces[i].Bytes()
		if n := s.sock.TryWrite(b); n < len(b) {
			pieces[i].MarkWritten(n)
			return pieces[i:]
		}
		pieces[i].Return()
	}
	return nil
}

func (s *stream) wakeLocked() {
	if s.writerIdle {
		s.writerIdle = false
		s.wake <- struct{}{}
	}
}

// write writes the buffer until the stream is closed or broken.
func (s *stream) write() error {
	var pieces []backlog.Piece
	for {
		s.mu.Lock()
		for s.buf.Len() == 0 && !s.closed {
			s.writerIdle = true
			s.mu.Unlock()
			<-s.wake
			if !s.urgent.Swap(false) {
				runtime.Gosched() // other senders that are about to run can append first
			}
			s.mu.Lock()
		}
		if s.closed {
			s.mu.Unlock()
			return ErrClosed
		}
		pieces = s.buf.Take(pieces[:0])
		s.small.shrinkTo(s.bufferedBytes())
		s.mu.Unlock()
		for i, p := range pieces {
			if err := s.flush(p.Bytes()); err != nil {
				return err
			}
			p.Return()
			pieces[i] = backlog.Piece{}
		}
		s.mu.Lock()
		s.switchWriter()
		s.signalNotFull()
		s.mu.Unlock()
	}
}

// signalNotFull wakes the blocked senders if the send buffer is no longer full. mu must be held.
func (s *stream) signalNotFull() {
	if s.notFull != nil && s.bufferedBytes() < softLimit {
		close(s.notFull)
		s.notFull = nil
	}
}

func (s *stream) flush(out []byte) error {
	for len(out) > 0 {
		s.writes.Add(1)
		n, err := s.sock.Write(out[:min(len(out), writeChunk)])
		s.writes.Add(1)
		if err != nil {
			return err
		}
		out = out[n:]
	}
	return nil
}

// tcpState returns the kernel's state of the connection. It reports false if there is none.
func (s *stream) tcpState() (socket.TCPState, bool) {
	s.mu.Lock()
	conn := s.conn
	s.mu.Unlock()
	for {
		switch c := conn.(type) {
		case interface{ NetConn() net.Conn }: // unwrap TLS, of which a link through a third router has two layers
			conn = c.NetConn()
		case interface{ TCPState() socket.TCPState }: // the in-memory network of tests
			return c.TCPState(), true
		default:
			return socket.ReadTCPState(conn)
		}
	}
}

func (s *stream) full() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bufferedBytes() >= softLimit
}

// fullFor reports whether a frame of about size bytes should wait; see smallframes.go.
func (s *stream) fullFor(size int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.small.hasRoomFor(size) {
		return s.bufferedBytes() >= smallFrameLimit
	}
	return s.bufferedBytes() >= softLimit
}

// waitNotFull blocks while the stream is full.
func (s *stream) waitNotFull(ctx context.Context) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrClosed
	}
	if s.bufferedBytes() < softLimit {
		s.mu.Unlock()
		return nil
	}
	if s.notFull == nil {
		s.notFull = make(chan struct{})
	}
	room := s.notFull
	s.mu.Unlock()
	select {
	case <-room:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *stream) close() {
	s.mu.Lock()
	s.closeLocked()
	s.mu.Unlock()
}

func (s *stream) closeLocked() {
	if s.closed {
		return
	}
	s.closed = true
	_ = s.conn.Close()
	s.connSwitch.closeLocked()
	s.wakeLocked()
	if s.notFull != nil {
		close(s.notFull)
		s.notFull = nil
	}
}

// writeStallDetector detects a write that hangs. One goroutine polls it at regular intervals.
type writeStallDetector struct {
	writes uint64
	since  time.Time
}

// exceeded reports whether the same write has been running for longer than writeWait.
func (w *writeStallDetector) exceeded(s *stream, now time.Time) bool {
	if n := s.writes.Load(); n != w.writes || n%2 == 0 {
		w.writes, w.since = n, now
		return false
	}
	return now.Sub(w.since) > writeWait
}
