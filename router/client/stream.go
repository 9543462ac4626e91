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
	// pauseBacklog is the size in bytes of a call's unprocessed progressive results above which the session stops reading
	// its connection, if that delays no other work (see mayPauseFor).
	pauseBacklog = 16 << 20
	// maxBacklog is the size in bytes of a call's unprocessed progressive results above which the call is canceled.
	maxBacklog = 64 << 20
	// pausePollInterval is how often a session that has paused reading checks whether to resume. A stopping Service polls at the
	// same interval.
	pausePollInterval = 10 * time.Millisecond
	// messageOverhead estimates the bytes of memory that a queued message uses in addition to its payload and details.
	messageOverhead = 200
)

// size estimates the bytes of memory that the message uses.
func (m *Message) size() int { return m.payload.Size() + len(m.details.Raw) + messageOverhead }

// addProgressiveResult queues a progressive result for the Progress function. It runs on the reader goroutine, and may block it to slow
// the stream down.
func (w *waiter) addProgressiveResult(s *session, m *wamp.Message) {
	if w.progress == nil {
		return
	}
	if w.backlog.Load() > maxBacklog {
		w.cancelOnOverflow(s, m.Request)
		return
	}
	part := newResult(m)
	w.backlog.Add(int64(part.size()))
	w.mu.Lock()
	w.progressiveResults = append(w.progressiveResults, part)
	w.mu.Unlock()
	w.wake()
	for w.backlog.Load() > pauseBacklog && s.mayPauseFor(m.Request) && pause(s.c.ctx, pausePollInterval) {
		// Other goroutines may have queued messages for this goroutine to write, so write them during the pause.
		s.conn.Flush(false)
	}
}

// cancelOnOverflow cancels a call that has too many unprocessed progressive results. The results already queued are still delivered.
func (w *waiter) cancelOnOverflow(s *session, call wamp.ID) {
	if !s.forget(call) {
		return
	}
	s.cancel(call)
	text := fmt.Sprintf("the stream was canceled because more than %d MiB of results waited for its Progress function", maxBacklog>>20)
	w.onAnswer(s, call, nil, &Error{URI: wamp.ErrCanceled, Args: []any{text}})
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

// mayPauseFor reports whether the session may stop reading its connection, to slow down the progressive results of the open
// call with the given request id. It may if it has no registrations, subscriptions or running invocations, and each of its
// open requests is a call that still has received results to process.
func (s *session) mayPauseFor(stream wamp.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, open := s.openRequests.get(stream)
	if !open || s.mustKeepReading() || len(s.topics) > 0 {
		return false
	}
	for r := range s.openRequests.all {
		w, waits := r.(*waiter)
		if !waits || w.backlog.Load() == 0 {
			return false
		}
	}
	return true
}

// mustKeepReading reports whether the session may get calls, is answering some, or is closing. s.mu must be held.
func (s *session) mustKeepReading() bool {
	return s.closing || len(s.procedures) > 0 || s.runningInvocations.n > 0
}
