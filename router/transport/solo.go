package transport

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/router/internal/base/eventloop"
)

// A connection tries to leave the shared event loop, and to wait in Go's network poller instead, after singleMessageStreak
// consecutive reads of one message each, or after largeMessageStreak consecutive large messages. Each periodic check of the
// connections restarts the count.
const (
	singleStreak    = 64
	largeStreak     = 4
	minLargeMessage = 32 << 10 // the smallest size of a large message in bytes
)

// soloReader holds the buffer and the result of a read while a connection waits in Go's poller instead of the event loop. It
// is reused, so that a read allocates nothing.
type soloReader struct {
	buf  []byte
	n    int
	err  error
	call func(uintptr) bool
}

// chooseReader decides whether the next read uses the event loop or Go's poller. messages is the number of messages since
// the previous read.
func (l *loopReader) chooseReader(messages int) {
	if messages == 0 {
		return
	}
	large := l.in.frame.length >= minLargeMessage
	if large != l.large || !large && messages > 1 {
		l.large = large
		l.endSolo()
	}
	if l.solo != nil {
		return
	}
	if now := l.watcher.now(); now != l.streakSince {
		l.streak, l.streakSince = 0, now
	}
	if l.streak++; l.streak == singleStreak || large && l.streak == largeStreak {
		l.beginSolo()
	}
}

func (l *loopReader) beginSolo() {
	l.streak = 0
	if l.server.nearDescriptorLimit() || !l.stream.raw.BeginSolo(l.large) { // waiting in Go's poller needs a second file descriptor
		return
	}
	r := &soloReader{}
	r.call = func(uintptr) bool {
		r.n, r.err = l.stream.tryRead(r.buf)
		return !errors.Is(r.err, eventloop.ErrWouldBlock)
	}
	l.solo = r
}

// readSolo reads into b, and waits for input in Go's poller. It returns 0 and no error if the connection has returned to the
// event loop.
func (l *loopReader) readSolo(b []byte) (int, error) {
	l.via.BeforeWait()
	l.largeBuffer.Store(true) // makes the watcher interrupt this read once the connection is idle
	r := l.solo
	r.buf, l.in.frames = b, 0
	if !l.stream.raw.ReadSolo(r.call) {
		l.endSolo()
		return 0, nil
	}
	r.buf = nil
	return r.n, r.err
}

func (l *loopReader) endSolo() {
	l.streak = 0
	if l.solo != nil {
		l.solo = nil
		l.stream.raw.EndSolo()
	}
}
