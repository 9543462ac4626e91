package transport

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/router/internal/base/eventloop"
)

// A connection asks to be solo (see eventloop.Conn.BeginSolo) after a streak of messages that are all large, or
// that all arrived alone. The streak has to lie between two checks of the watcher.
const (
	singleStreak = 64
	largeStreak  = 4
	soloSize     = 32 << 10 // bytes of a large message
)

// soloReader is one read of a solo connection. It is reused, so that a read allocates nothing.
type soloReader struct {
	buf  []byte
	n    int
	err  error
	call func(uintptr) bool
}

// chooseReader is called before each read, with the number of messages since the last one.
func (l *looped) chooseReader(messages int) {
	if messages == 0 {
		return
	}
	large := l.in.frame.length >= soloSize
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

func (l *looped) beginSolo() {
	l.streak = 0
	if l.server.nearDescriptorLimit() || !l.stream.raw.BeginSolo(l.large) { // it takes a second descriptor
		return
	}
	r := &soloReader{}
	r.call = func(uintptr) bool {
		r.n, r.err = l.stream.tryRead(r.buf)
		return !errors.Is(r.err, eventloop.ErrWouldBlock)
	}
	l.solo = r
}

// readSolo waits for input. It returns none, and no error, when the connection is back in the loop.
func (l *looped) readSolo(b []byte) (int, error) {
	l.via.BeforeWait()
	l.largeBuffer.Store(true) // so the watcher ends the wait of a quiet connection
	r := l.solo
	r.buf, l.in.frames = b, 0
	if !l.stream.raw.ReadSolo(r.call) {
		l.endSolo()
		return 0, nil
	}
	r.buf = nil
	return r.n, r.err
}

func (l *looped) endSolo() {
	l.streak = 0
	if l.solo != nil {
		l.solo = nil
		l.stream.raw.EndSolo()
	}
}
