package session

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxInbox bounds the bytes of the waiting requests of a session. A single request may be larger.
	maxInbox = 1 << 20
	// requestOverhead is the approximate memory, in bytes, that a waiting request uses in addition to its message.
	requestOverhead = 512
	// inboxPoll is the interval at which a session that has stopped reading rechecks conditions that do not call Wake, such
	// as free memory.
	inboxPoll = 50 * time.Millisecond
	// stuckAfter is how long a session's full queue of waiting requests may make no progress before it counts as deadlocked.
	stuckAfter = 2 * routingChangeTimeout
	// inboxDrainTimeout is how long the router handles the waiting requests of a client that has left, before it ends that
	// client's calls and invocations.
	inboxDrainTimeout = 100 * time.Millisecond
)

// reserve reserves memory for a message of the waiting request r. It blocks until there is enough, which slows the client
// down. It returns false if r has left the inbox meanwhile.
func (s *Session) reserve(r *request, size int) bool {
	size += requestOverhead
	s.processInboxUntil(func() bool {
		if r.element == nil {
			return true
		}
		in := s.inbox
		if (in.bytes == 0 || in.bytes+size <= maxInbox) && s.cfg.Memory.Take(size) == nil {
			in.bytes, r.bytes = in.bytes+size, r.bytes+size
			return true
		}
		return false
	}, s.breakDeadlock)
	return r.element != nil
}

func (s *Session) release(r *request) {
	s.cfg.Memory.Give(r.bytes)
	s.inbox.bytes -= r.bytes
	r.bytes = 0
}

// breakDeadlock refuses the newest waiting CALL if the session's queue of requests is full and makes no progress. The
// connection is not read while the queue is full, but the queued calls may depend on an unread message, such as a YIELD.
// breakDeadlock reports whether it refused a call. Other requests need not be refused, since their waits are bounded.
func (s *Session) breakDeadlock() bool {
	in, timeout := s.inbox, stuckAfter
	if in.handlerNotReady {
		timeout = inboxPoll
	}
	if time.Since(in.progressAt) < timeout || !s.handler.HasOpenInvocations() && len(s.protocol.progressive.ids) == 0 && !s.PeerClosed() {
		return false
	}
	for e := in.requests.Back(); e != nil; e = e.Prev() {
		if r := e.Value.(*request); r.Type == wamp.Call {
			s.refuseWaiting(r, wamp.ErrUnavailable,
				"the memory for the waiting calls of this session is used up (limits.callMemory, limits.memory): wait for answers before calling again")
			return true
		}
	}
	return false
}

// processInboxUntil handles waiting requests without reading the connection, until done returns true or the inbox is empty.
// Before each wait it calls unblock, which reports whether it removed a request.
func (s *Session) processInboxUntil(done, unblock func() bool) {
	if done() {
		return
	}
	woken := make(chan struct{}, 1)
	s.wakeReader.Store(&woken)
	defer s.wakeReader.Store(nil)
	for s.processInbox(); s.inbox != nil && !done(); s.processInbox() {
		if unblock() {
			continue
		}
		s.conn.Via().BeforeWait()
		select {
		case <-woken:
		case <-time.After(inboxPoll):
		case <-s.ctx.Done():
			s.dropWaiting(func(*request) bool { return true })
		}
	}
}

// drainInbox handles the requests that are still in the inbox after the client has left. After inboxDrainTimeout, it ends
// the client's calls and invocations, and drops all requests except publications. Those are still useful without the
// session.
func (s *Session) drainInbox() {
	giveUp, late := time.Now().Add(inboxDrainTimeout), false
	s.processInboxUntil(func() bool { return s.inbox == nil }, func() bool {
		if late || time.Now().Before(giveUp) {
			return false
		}
		late = true
		s.dropWaiting(func(r *request) bool { return r.Type != wamp.Publish })
		s.markCallsUnanswered()
		s.handler.EndCalls()
		return true
	})
}
