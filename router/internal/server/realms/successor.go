package realms

import (
	"context"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/ages"
	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the side of a move at the router of the new session.
//
// Other clients are to see an ordinary reconnect: on_leave of the predecessor, and then on_join of the successor. So a
// successor with the authid of its predecessor waits outside the list of sessions until the predecessor has left. Its first
// request ends the wait too, because no client may act unseen.

// predecessorPoll is how often a successor checks whether its predecessor has left. It then waits as long again, so that
// the other routers learn of that first.
const predecessorPoll = 100 * time.Millisecond

// succession is the state of a session that replaces one of the same client at a stopping router.
type succession struct {
	predecessor wamp.ID
	// waits reports that the session is not listed when it joins. An anonymous successor is, since it has a new authid.
	waits bool
	// first reports that the predecessor has no other successor. Only the first one may join a full realm.
	first bool
	// waitOver runs when a waiting session is listed, or ends without that.
	waitOver sync.Once
	// unmark removes the entry in waitingMarks. It is nil unless waits is set.
	unmark func()
	// stop ends the goroutine that watches the predecessor.
	stop context.CancelFunc

	// received sets ages. From then on, ages and repeated belong to the goroutine that reads the connection.
	received sync.Once
	ages     ages.List
	// repeated reports that all further calls of the session are new.
	repeated bool
}

// successionOf returns nil unless a HELLO names a session of the same client at another router that stops.
func (r *Set) successionOf(in *Realm, identity *auth.Identity, hello *session.Hello) *succession {
	id, named := hello.AuthExtra.Uint(move.SucceedsKey)
	if !named {
		return nil
	}
	old, listed := in.Cluster.Session(wamp.ID(id))
	if !listed || old.Replica == r.Replica || !old.Member.Draining.Load() {
		return nil
	}
	anonymous := identity.Method == auth.Anonymous
	sameName := old.AuthID == identity.AuthID
	if anonymous != (methodOf(&old) == auth.Anonymous) || !anonymous && !sameName {
		return nil
	}
	return &succession{predecessor: old.Session, waits: sameName, first: len(r.marked(in, successorMarks, markKey(old.Session))) == 0}
}

// beginSuccession takes the place of list for a successor.
func (h *handler) beginSuccession() {
	s := h.succession
	unmark := h.mark(successorMarks, markKey(s.predecessor))
	if s.waits {
		s.unmark = h.mark(waitingMarks, waitingKey(&h.session.Identity))
		h.addMoving([]wamp.ID{s.predecessor})
	} else {
		h.list()
	}
	ctx, cancel := context.WithCancel(h.session.Context())
	s.stop = cancel
	go func() {
		defer cancel()
		left := h.awaitPredecessor(ctx)
		h.endWait(left)
		if left {
			s.received.Do(h.receiveAges)
		}
		unmark()
		h.set.mu.Lock()
		defer h.set.mu.Unlock()
		if s.first {
			delete(h.realm.moves.succeeded, s.predecessor)
		}
	}()
}

// waitingKey returns the key of a session in waitingMarks. Anonymous sessions count for no principal.
func waitingKey(identity *auth.Identity) string {
	if identity.Method == auth.Anonymous {
		return ""
	}
	return identity.AuthID
}

// awaitPredecessor reports whether the predecessor has left before ctx ends.
func (h *handler) awaitPredecessor(ctx context.Context) bool {
	for listed := true; listed; {
		_, listed = h.realm.Cluster.Session(h.succession.predecessor)
		select {
		case <-time.After(predecessorPoll):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// BeforeFirstRequest lists a successor that still waits.
func (h *handler) BeforeFirstRequest() {
	if h.succession != nil {
		h.session.Via().BeforeWait()
		h.endWait(true)
	}
}

// endWait ends the wait of a successor, with or without listing it. Only the first call has an effect.
func (h *handler) endWait(list bool) {
	s := h.succession
	if !s.waits {
		return
	}
	s.waitOver.Do(func() {
		if list {
			h.list()
			h.removeMovingSoon()
		}
		s.unmark()
	})
}

// endSuccession prevents that a session which ends is listed afterwards.
func (h *handler) endSuccession() {
	if h.succession != nil {
		h.endWait(false)
		h.succession.stop()
	}
}
