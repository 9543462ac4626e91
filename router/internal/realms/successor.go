package realms

import (
	"context"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the new router's side of a client's move away from a stopping router (package wampext). The client's old
// session is the predecessor, and its new session the successor.
//
// Other clients should see an ordinary reconnect: on_leave of the predecessor, and then on_join of the successor. So a
// successor with the authid of its predecessor stays out of the session list until the predecessor has left. Its first
// request also adds it to the list, because no client may act while it is hidden.

// predecessorPoll is how often a moving client's new session checks whether the old session has left. It then waits one more
// interval, so that the other routers learn of the leave before the join.
const predecessorPoll = 100 * time.Millisecond

// sessionReplacement is the state of a session that replaces the same client's session at a stopping router.
type sessionReplacement struct {
	predecessor wamp.ID
	// waitsForOldSession is true if the session stays out of the session list until the client's old session, at a stopping router, has
	// left. It is false for an anonymous session with a new authid.
	waitsForOldSession bool
	// isFirstReplacement is true if no other session has joined to replace the client's old session. Only the first replacement may join
	// a realm that is at its limit of sessions.
	isFirstReplacement bool
	// endWaitOnce ensures that the wait for the client's old session ends only once: when the new session is added to the
	// session list, or ends before that.
	endWaitOnce sync.Once
	// removeRecord removes the replicated record that counts this session toward the limits of sessions while it is not in
	// the session list. It is nil unless waitsForOldSession is set.
	removeRecord func()
	// stop ends the goroutine that waits for the client's old session to leave.
	stop context.CancelFunc

	// fetchWaitTimesOnce guards the fetching of callWaitTimes, which says how long the client's calls had waited when its
	// old router refused them. Afterwards, only the goroutine that reads the connection uses callWaitTimes and
	// allCallsRepeated.
	fetchWaitTimesOnce sync.Once
	callWaitTimes      departure.Ages
	// allCallsRepeated is true once the client has no more calls to repeat that its old router has refused, so that all further
	// calls are new.
	allCallsRepeated bool
}

// replacementOf returns the state for a session that replaces another. It returns nil unless hello names a session of the
// same client at another router, and that router is stopping.
func (st *Set) replacementOf(in *Realm, identity *auth.Identity, hello *session.Hello) *sessionReplacement {
	id, named := hello.AuthExtra.Uint(wampext.ReplacedSessionKey)
	if !named {
		return nil
	}
	old, listed := in.Cluster.Session(wamp.ID(id))
	if !listed || old.Replica == st.Replica || !old.Member.Draining.Load() {
		return nil
	}
	anonymous := identity.Method == auth.Anonymous
	sameName := old.AuthID == identity.AuthID
	if anonymous != (methodOf(&old) == auth.Anonymous) || !anonymous && !sameName {
		return nil
	}
	return &sessionReplacement{predecessor: old.Session, waitsForOldSession: sameName, isFirstReplacement: len(st.sessionsWithMoveRecord(in, successorRecords, moveRecordKey(old.Session))) == 0}
}

// beginReplacement is called instead of addToSessionList for a session that replaces the client's session at a stopping
// router. It tells the other routers of the replacement, and starts a goroutine that waits for the old session to leave.
func (h *handler) beginReplacement() {
	s := h.replacement
	unmark := h.publishMoveRecord(successorRecords, moveRecordKey(s.predecessor))
	if s.waitsForOldSession {
		s.removeRecord = h.publishMoveRecord(unlistedSessionRecords, unlistedSessionKey(&h.session.Identity))
		h.addMoving([]wamp.ID{s.predecessor})
	} else {
		h.addToSessionList()
	}
	ctx, cancel := context.WithCancel(h.session.Context())
	s.stop = cancel
	go func() {
		defer cancel()
		left := h.awaitPredecessor(ctx)
		h.endWait(left)
		if left {
			s.fetchWaitTimesOnce.Do(h.receiveWaitTimes)
		}
		unmark()
		h.set.mu.Lock()
		defer h.set.mu.Unlock()
		if s.isFirstReplacement {
			delete(h.realm.moves.replacedSessions, s.predecessor)
		}
	}()
}

// unlistedSessionKey returns the key under which a moving client's new session is counted until it is in the session list: its
// authid, or "" for an anonymous session, which counts toward no principal's limit.
func unlistedSessionKey(identity *auth.Identity) string {
	if identity.Method == auth.Anonymous {
		return ""
	}
	return identity.AuthID
}

// awaitPredecessor waits until the client's old session has left the session list. It returns false if ctx ends first.
func (h *handler) awaitPredecessor(ctx context.Context) bool {
	for listed := true; listed; {
		_, listed = h.realm.Cluster.Session(h.replacement.predecessor)
		select {
		case <-time.After(predecessorPoll):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// BeforeFirstRequest adds a moving client's new session to the session list, if it is not there yet.
func (h *handler) BeforeFirstRequest() {
	if h.replacement != nil {
		h.session.Via().BeforeWait()
		h.endWait(true)
	}
}

// endWait stops waiting for the client's old session to leave. If list is true, it adds the new session to the session list.
// Only the first call has an effect.
func (h *handler) endWait(list bool) {
	s := h.replacement
	if !s.waitsForOldSession {
		return
	}
	s.endWaitOnce.Do(func() {
		if list {
			h.addToSessionList()
			h.removeMovingSoon()
		}
		s.removeRecord()
	})
}

// endReplacement stops waiting for the client's old session, so that this session is not added to the session list after it
// has ended.
func (h *handler) endReplacement() {
	if h.replacement != nil {
		h.endWait(false)
		h.replacement.stop()
	}
}
