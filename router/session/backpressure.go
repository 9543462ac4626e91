package session

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxInbox bounds the bytes of the waiting requests of a session. A single request may be larger.
	maxInbox = 1 << 20
	// requestSize is about what a waiting request takes beside its message.
	requestSize = 512
	// inboxPoll is how often a session that is not read checks for what does not wake it.
	inboxPoll = 50 * time.Millisecond
	// stuckAfter is how long a full inbox may stand still before it counts as deadlocked.
	stuckAfter = 2 * changesWait
	// lastRequestsWait is how long waiting requests delay the end of the calls of a client that has left.
	lastRequestsWait = 100 * time.Millisecond
)

// reserve takes memory for a message of a waiting request. It waits until there is some, which slows the
// client down. It reports false if the request has left the inbox meanwhile.
func (s *Session) reserve(r *request, size int) bool {
	size += requestSize
	s.advanceUntil(func() bool {
		if r.place == nil {
			return true
		}
		in := s.inbox
		if (in.bytes == 0 || in.bytes+size <= maxInbox) && s.cfg.Memory.Take(size) == nil {
			in.bytes, r.bytes = in.bytes+size, r.bytes+size
			return true
		}
		return false
	}, s.breakDeadlock)
	return r.place != nil
}

func (s *Session) release(r *request) {
	s.cfg.Memory.Give(r.bytes)
	s.inbox.bytes -= r.bytes
	r.bytes = 0
}

// breakDeadlock refuses the newest call if the inbox may wait for a message that is not read. It
// reports whether it did. Other requests need not be refused, since their waits are bounded.
func (s *Session) breakDeadlock() bool {
	in, patience := s.inbox, stuckAfter
	if in.notReady {
		patience = inboxPoll
	}
	if s.admitter == nil || time.Since(in.moved) < patience || !s.admitter.Awaited() && len(s.protocol.progressive) == 0 && !s.PeerClosed() {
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

// advanceUntil handles waiting requests without reading, until done reports true or none is left.
// Before each wait it calls unblock, which reports whether it removed a request.
func (s *Session) advanceUntil(done, unblock func() bool) {
	if done() {
		return
	}
	woken := make(chan struct{}, 1)
	s.woken.Store(&woken)
	defer s.woken.Store(nil)
	for s.advance(); s.inbox != nil && !done(); s.advance() {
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

// finishWaiting handles the requests that a client sent before it left. Its calls and invocations wait
// for them only shortly. Publications are worth the rest of the wait, since they need no session.
func (s *Session) finishWaiting() {
	giveUp, late := time.Now().Add(lastRequestsWait), false
	s.advanceUntil(func() bool { return s.inbox == nil }, func() bool {
		if late || time.Now().Before(giveUp) {
			return false
		}
		late = true
		s.dropWaiting(func(r *request) bool { return r.Type != wamp.Publish })
		if s.admitter != nil {
			s.beforeEndOfCalls()
			s.admitter.EndCalls()
		}
		return true
	})
}
