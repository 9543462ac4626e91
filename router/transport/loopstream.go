package transport

import (
	"crypto/tls"
	"errors"
	"net"

	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// These interfaces are found by type assertion on a net.Conn.
var (
	_ socket.Controller    = (*eventloop.Conn)(nil)
	_ socket.CloseDetector = (*eventloop.Conn)(nil)
	_ socket.HalfCloser    = (*eventloop.Conn)(nil)
	_ socket.HalfCloser    = (*loopStream)(nil)
)

// stream carries the bytes of a connection: a *socket.Socket or a *loopStream.
type stream interface {
	// Read and Write may block.
	Read(b []byte) (int, error)
	Write(b []byte) (int, error)
	// TryWrite writes as much as possible without waiting, and returns how much that was.
	TryWrite(b []byte) int
	// Direct reports whether the stream supports non-blocking writes. Otherwise TryWrite always returns 0.
	Direct() bool
}

// maxRecord is the largest payload of a TLS record.
const maxRecord = 16 << 10

// loopStream adapts a non-blocking connection of an event loop to a net.Conn whose Read and Write block.
type loopStream struct {
	net.Conn // raw, or a tls.Conn on top of raw; never blocks
	raw      *eventloop.Conn
}

func (s *loopStream) Direct() bool { return true }

// tryRead reads without blocking. It returns eventloop.ErrWouldBlock if there is no input.
func (s *loopStream) tryRead(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if n > 0 { // tls.Conn returns a permanent error again at the next read
		return n, nil
	}
	return 0, err
}

func (s *loopStream) Read(b []byte) (int, error) {
	for {
		if n, err := s.tryRead(b); !errors.Is(err, eventloop.ErrWouldBlock) {
			return n, err
		}
		s.raw.AwaitInput()
	}
}

// TryWrite implements stream. An encrypted TLS record cannot be withdrawn, so the event loop may be left to write the rest
// of the last record.
func (s *loopStream) TryWrite(b []byte) (written int) {
	if _, encrypted := s.Conn.(*tls.Conn); !encrypted {
		return s.raw.TryWrite(b)
	}
	for written < len(b) && !s.raw.Pending() {
		n, err := s.Conn.Write(b[written:min(written+maxRecord, len(b))])
		if err != nil {
			break
		}
		written += n
	}
	return written
}

func (s *loopStream) Write(b []byte) (written int, err error) {
	for {
		if err := s.raw.AwaitWritten(); err != nil {
			return written, err
		}
		if written += s.TryWrite(b[written:]); written == len(b) {
			return written, nil
		}
		if s.raw.Pending() {
			continue
		}
		// The socket is full or broken. Make one byte pending, so that AwaitWritten returns when there is room again.
		if _, err := s.Conn.Write(b[written : written+1]); err != nil {
			return written, err
		}
		written++
	}
}

// CloseWrite ends the output after all of it was written.
func (s *loopStream) CloseWrite() error {
	if c, encrypted := s.Conn.(*tls.Conn); encrypted {
		return errors.Join(c.CloseWrite(), s.raw.AwaitWritten())
	}
	return errors.Join(s.raw.AwaitWritten(), s.raw.CloseWrite())
}
