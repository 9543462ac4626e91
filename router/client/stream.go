package client

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP has no flow control for one call. The only means to slow a stream down is not to read the connection, which
// delays everything else on it, including the renewal of a lease. So only a session without other work stops reading.
// In any other session, a stream that gets too far ahead of its Progress function fails.

const (
	// pauseBacklog is the backlog of a stream, in bytes, above which a session without other work stops reading.
	pauseBacklog = 16 << 20
	// maxBacklog is the backlog above which the stream fails.
	maxBacklog = 64 << 20
	// pausePoll is how often a session that does not read checks whether it has to go on.
	pausePoll = 10 * time.Millisecond
	// messageOverhead is about what a waiting message takes beside its content.
	messageOverhead = 200
)

// size returns about how many bytes the message takes.
func (m *Message) size() int { return m.payload.Size() + len(m.details.Raw) + messageOverhead }

// addPart queues a progressive result. It is called by the goroutine that reads, and may block it.
func (w *waiter) addPart(s *session, m *wamp.Message) {
	if w.progress == nil {
		return
	}
	if w.backlog.Load() > maxBacklog {
		w.overflow(s, m.Request)
		return
	}
	part := newResult(m)
	w.backlog.Add(int64(part.size()))
	w.mu.Lock()
	w.parts = append(w.parts, part)
	w.mu.Unlock()
	w.wake()
	for w.backlog.Load() > pauseBacklog && s.mayPauseFor(m.Request) && pause(s.c.ctx, pausePoll) {
		s.conn.Flush(false) // senders leave their messages to the goroutine that reads
	}
}

// overflow cancels a stream whose backlog is too large. The results that wait are still delivered.
func (w *waiter) overflow(s *session, call wamp.ID) {
	if !s.forget(call) {
		return
	}
	s.cancel(call)
	text := fmt.Sprintf("the stream was canceled because more than %d MiB of results waited for its Progress function", maxBacklog>>20)
	w.answered(s, call, nil, &Error{URI: wamp.ErrCanceled, Args: []any{text}})
}

// deliver passes progressive results to the Progress function. It reports false if ctx ends before the last one.
func (w *waiter) deliver(ctx context.Context, parts []*Result) bool {
	for i, part := range parts {
		if ctx.Err() != nil {
			return false
		}
		parts[i] = nil
		size := part.size()
		w.progress(part)
		w.backlog.Add(-int64(size))
	}
	return true
}

// mayPauseFor reports whether a stream is still open, and all that the session expects is results of streams that have a backlog.
func (s *session) mayPauseFor(stream wamp.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, open := s.open.get(stream)
	if !open || s.left || len(s.procedures) > 0 || len(s.topics) > 0 || s.serving.n > 0 {
		return false
	}
	for r := range s.open.all {
		w, waits := r.(*waiter)
		if !waits || w.backlog.Load() == 0 {
			return false
		}
	}
	return true
}
