package transport

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
)

// A connection tries to leave the shared event loop, and to wait in Go's network poller instead, after singleMessageStreak
// consecutive reads of one message each, or after largeMessageStreak consecutive large messages. Each periodic check of the
// connections restarts the count.
const (
	singleMessageStreak = 64
	largeMessageStreak  = 4
	minLargeMessage     = 32 << 10 // the smallest size of a large message in bytes
)

// netpollReader holds the buffer and the result of a read while a connection waits in Go's poller instead of the event loop. It
// is reused, so that a read allocates nothing.
type netpollReader struct {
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
	if large != l.streakIsLarge || !large && messages > 1 {
		l.streakIsLarge = large
		l.returnToLoop()
	}
	if l.netpoll != nil {
		return
	}
	if now := l.watcher.now(); now != l.streakSince {
		l.streak, l.streakSince = 0, now
	}
	if l.streak++; l.streak == singleMessageStreak || large && l.streak == largeMessageStreak {
		l.switchToNetpoll()
	}
}

func (l *loopReader) switchToNetpoll() {
	l.streak = 0
	if l.server.nearDescriptorLimit() || !l.stream.raw.Detach(l.streakIsLarge) { // waiting in Go's poller needs a second file descriptor
		return
	}
	r := &netpollReader{}
	r.call = func(uintptr) bool {
		r.n, r.err = l.stream.tryRead(r.buf)
		return !errors.Is(r.err, eventloop.ErrWouldBlock)
	}
	l.netpoll = r
}

// readWithNetpoll reads into b, and waits for input in Go's poller. It returns 0 and no error if the connection has returned to the
// event loop.
func (l *loopReader) readWithNetpoll(b []byte) (int, error) {
	l.via.BeforeWait()
	l.largeBuffer.Store(true) // makes the periodic check of connections interrupt this read once it is idle
	r := l.netpoll
	r.buf, l.in.frames = b, 0
	if !l.stream.raw.ReadDetached(r.call) {
		l.returnToLoop()
		return 0, nil
	}
	r.buf = nil
	return r.n, r.err
}

func (l *loopReader) returnToLoop() {
	l.streak = 0
	if l.netpoll != nil {
		l.netpoll = nil
		l.stream.raw.Reattach()
	}
}
