package link

import (
	"errors"
	"net"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// connSwitchTimeout is how long a stream's reader waits for the new connection, after the other side has switched to it.
const connSwitchTimeout = 3 * time.Second

var errConnSwitch = errors.New("the other router moved the link to a connection that does not exist")

// connSwitch replaces the connection of a stream while it is in use. No frame is lost, and the order is
// preserved. Each side writes an empty frame as the last one on the old connection, and the
// following frames on the new one. The reader of the empty frame continues on the new connection.
//
// All fields except nextForReader are guarded by the stream's mu. A stream can switch its connection only once.
type connSwitch struct {
	begun          bool
	next           *stream        // the new connection, until the writer uses it
	nextBuf        backlog.Buffer // data for the new connection
	old            net.Conn       // the old connection, which the writer has left and the reader still reads
	readerSwitched bool           // the reader has left the old connection
	// nextForReader passes the new connection to the reader. It is closed with the stream.
	nextForReader chan *stream
}

func newConnSwitch() connSwitch { return connSwitch{nextForReader: make(chan *stream, 1)} }

// switchTo begins to switch s over to the connection of next, whose handshake must be complete.
func (s *stream) switchTo(next *stream) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.connSwitch.begun {
		_ = next.conn.Close()
		return ErrClosed
	}
	s.connSwitch.begun, s.connSwitch.next = true, next
	s.buf.EnsureCapacity(4)
	s.buf.Last = append(s.buf.Last, 0, 0, 0, 0)
	s.connSwitch.nextForReader <- next
	s.wakeLocked()
	return nil
}

// currentBuffer returns the buffer for the next frame. mu must be held.
func (s *stream) currentBuffer() *backlog.Buffer {
	if s.connSwitch.next != nil {
		return &s.connSwitch.nextBuf
	}
	return &s.buf
}

// bufferedBytes returns the number of bytes that wait to be written. mu must be held.
func (s *stream) bufferedBytes() int { return s.buf.Len() + s.connSwitch.nextBuf.Len() }

// switchWriter switches to the new connection when the data for the old one has been written. It is
// called by the writer, with mu held.
func (s *stream) switchWriter() {
	if s.connSwitch.next == nil || s.buf.Len() > 0 || s.closed {
		return
	}
	s.connSwitch.old, s.conn, s.sock = s.conn, s.connSwitch.next.conn, s.connSwitch.next.sock
	s.buf, s.connSwitch.nextBuf = s.connSwitch.nextBuf, backlog.Buffer{}
	s.connSwitch.next = nil
	s.closeOldConnIfUnused()
}

// switchReader switches to the new connection. It is called by the reader after the last frame on the
// old one.
func (s *stream) switchReader() error {
	timeout := time.NewTimer(connSwitchTimeout)
	defer timeout.Stop()
	select {
	case next := <-s.connSwitch.nextForReader:
		if next == nil {
			return ErrClosed
		}
		if s.in.r != s.in.w {
			return errConnSwitch
		}
		s.in.conn, s.in.buf, s.in.r, s.in.w = next.in.conn, next.in.buf, next.in.r, next.in.w
	case <-timeout.C:
		return errConnSwitch
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connSwitch.readerSwitched = true
	s.closeOldConnIfUnused()
	return nil
}

// closeOldConnIfUnused closes the old connection when neither the reader nor the writer uses it.
func (s *stream) closeOldConnIfUnused() {
	if s.connSwitch.readerSwitched && s.connSwitch.old != nil {
		_ = s.connSwitch.old.Close()
		s.connSwitch.old = nil
	}
}

func (s *connSwitch) closeLocked() {
	close(s.nextForReader)
	if s.next != nil {
		_ = s.next.conn.Close()
	}
	if s.old != nil {
		_ = s.old.Close()
	}
}
