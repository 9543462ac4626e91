package link

import (
	"errors"
	"net"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// moveWait is how long a stream's reader waits for the new connection, after the other side has switched to it.
const moveWait = 3 * time.Second

var errMove = errors.New("the other router moved the link to a connection that does not exist")

// move replaces the connection of a stream while it is in use. No frame is lost, and the order is
// preserved. Each side writes an empty frame as the last one on the old connection, and the
// following frames on the new one. The reader of the empty frame continues on the new connection.
//
// All fields except nextForReader are guarded by the stream's mu. A stream can switch its connection only once.
type move struct {
	begun bool
	next  *stream        // the new connection, until the writer uses it
	later backlog.Buffer // data for the new connection
	old   net.Conn       // the old connection, which the writer has left and the reader still reads
	read  bool           // the reader has left the old connection
	// arrived passes the new connection to the reader. It is closed with the stream.
	arrived chan *stream
}

func newMove() move { return move{arrived: make(chan *stream, 1)} }

// moveTo begins to switch s over to the connection of next, whose handshake must be complete.
func (s *stream) moveTo(next *stream) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.move.begun {
		_ = next.conn.Close()
		return ErrClosed
	}
	s.move.begun, s.move.next = true, next
	s.buf.Room(4)
	s.buf.Last = append(s.buf.Last, 0, 0, 0, 0)
	s.move.arrived <- next
	s.wakeLocked()
	return nil
}

// appendTo returns the buffer for the next frame. mu must be held.
func (s *stream) appendTo() *backlog.Buffer {
	if s.move.next != nil {
		return &s.move.later
	}
	return &s.buf
}

// waiting returns the number of bytes that wait to be written. mu must be held.
func (s *stream) waiting() int { return s.buf.Len() + s.move.later.Len() }

// moveWriter switches to the new connection when the data for the old one has been written. It is
// called by the writer, with mu held.
func (s *stream) moveWriter() {
	if s.move.next == nil || s.buf.Len() > 0 || s.closed {
		return
	}
	s.move.old, s.conn, s.sock = s.conn, s.move.next.conn, s.move.next.sock
	s.buf, s.move.later = s.move.later, backlog.Buffer{}
	s.move.next = nil
	s.leaveOld()
}

// moveReader switches to the new connection. It is called by the reader after the last frame on the
// old one.
func (s *stream) moveReader() error {
	timeout := time.NewTimer(moveWait)
	defer timeout.Stop()
	select {
	case next := <-s.move.arrived:
		if next == nil {
			return ErrClosed
		}
		if s.in.r != s.in.w {
			return errMove
		}
		s.in.conn, s.in.buf, s.in.r, s.in.w = next.in.conn, next.in.buf, next.in.r, next.in.w
	case <-timeout.C:
		return errMove
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.move.read = true
	s.leaveOld()
	return nil
}

// leaveOld closes the old connection when neither the reader nor the writer uses it.
func (s *stream) leaveOld() {
	if s.move.read && s.move.old != nil {
		_ = s.move.old.Close()
		s.move.old = nil
	}
}

func (m *move) closeLocked() {
	close(m.arrived)
	if m.next != nil {
		_ = m.next.conn.Close()
	}
	if m.old != nil {
		_ = m.old.Close()
	}
}
