package session

import (
	"bytes"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// While a message waits for changes, the messages behind it are read ahead. SUBSCRIBEs among them
// begin at once. So a client that sends many pairs of SUBSCRIBE and PUBLISH waits for the other
// replicas once, and not for each pair.

// maxReadAhead bounds the bytes of messages that are read ahead, including the one that waits.
const maxReadAhead = 4 << 10

// SubscribePreparer is an optional interface of a Handler.
type SubscribePreparer interface {
	// PrepareSubscribe begins the subscription of a SUBSCRIBE that was read ahead. Handle gets the
	// message after those before it, and nothing may be answered until then. The message is valid
	// only during the call.
	PrepareSubscribe(m *wamp.Message)
}

// readAheadQueue holds messages that were read and not handled yet.
type readAheadQueue struct {
	frames [][]byte
	bytes  int
	full   bool // no further message may be read: the last one is in the connection's buffer, or ends the session
}

func (a *readAheadQueue) add(frame []byte) {
	a.frames, a.bytes = append(a.frames, frame), a.bytes+len(frame)
}

func (a *readAheadQueue) next() []byte {
	frame := a.frames[0]
	if a.frames, a.bytes = a.frames[1:], a.bytes-len(frame); len(a.frames) == 0 {
		*a = readAheadQueue{}
	}
	return frame
}

// readMessage returns the next message to handle.
func (s *Session) readMessage() ([]byte, error) {
	if len(s.ahead.frames) > 0 {
		return s.ahead.next(), nil
	}
	if s.suspender != nil {
		return s.suspender.ReadOrSuspend(s.resume)
	}
	return s.conn.ReadMessage()
}

// readAhead reads messages until there are no open changes or until the given time, and reports
// whether either has happened. It returns false when no more may be read. The current message is
// moved out of the connection's buffer.
func (s *Session) readAhead(until time.Time) bool {
	if s.ahead.full || len(s.frame) > maxReadAhead {
		return false
	}
	s.frame = bytes.Clone(s.frame)
	if wamp.Decode(s.format, s.frame, &s.in) != nil {
		return false
	}
	if !s.changes.wake(true) {
		return true
	}
	defer s.changes.wake(false)
	defer time.AfterFunc(time.Until(until), s.conn.Wake).Stop()
	for !s.ahead.full {
		frame, err := s.conn.ReadMessage()
		switch {
		case err == nil:
			s.queueAhead(frame)
		case !errors.Is(err, transport.ErrWoken): // the next call returns it again
			s.ahead.full = len(s.ahead.frames) > 0
			return false
		case !s.protocol.Open():
			s.conn.Wake() // for the next read
			return true
		case !s.changes.waiting() || !time.Now().Before(until):
			return true
		}
	}
	return false
}

// queueAhead keeps a message that was read ahead.
func (s *Session) queueAhead(frame []byte) {
	if len(s.frame)+s.ahead.bytes+len(frame) > maxReadAhead {
		s.ahead.add(frame)
		s.ahead.full = true
		return
	}
	frame = bytes.Clone(frame)
	s.ahead.add(frame)
	var m wamp.Message
	if wamp.Decode(s.format, frame, &m) != nil || m.Type == wamp.Goodbye || m.Type == wamp.Abort {
		s.ahead.full = true
	} else if p, ok := s.handler.(SubscribePreparer); ok && m.Type == wamp.Subscribe {
		p.PrepareSubscribe(&m)
	}
}
