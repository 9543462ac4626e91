package realms

import (
	"context"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When a client moves away from a stopping router, its waiting calls are handed back: the router refuses them, and the
// client repeats them in its new session. This file has both routers' parts of that. The calls' waiting times, which
// preserve their positions in the queue, travel in a record that is replicated to all routers (moverecords.go). The stopping
// router adds that record before it removes the old session from the session list. It removes the record when the new router
// has withdrawn its announcement of the new session (successorRecords).

// handBackCalls refuses the session's calls that have reached no callee, so that the client repeats them at another router,
// and returns how long they have waited. The client must have stopped sending new calls. A call that a callee has declined
// or lost is not refused, and gets up to waitingCallsWait to reach a callee.
func (h *handler) handBackCalls() []departure.CallAge {
	// Calls in flight may still be sent back to this router's queue, so AwaitDelivery is called up to twice. The first wait
	// covers the calls that were sent without reserved capacity at the callee. The second covers those that the queue has
	// sent with its last reservation.
	h.realm.Cluster.AwaitDelivery(onLeave, true)
	calls := h.dealer.HandBackWaitingCalls(movedText)
	if len(calls) > 0 {
		h.realm.Cluster.AwaitDelivery(onLeave, true)
	}
	ctx, cancel := context.WithTimeout(h.session.Context(), waitingCallsWait)
	defer cancel()
	poll(ctx, func() bool {
		calls = append(calls, h.dealer.HandBackWaitingCalls(movedText)...)
		return !h.dealer.CallsWait()
	})
	return calls
}

// publishWaitTimes publishes how long the given calls have waited, so that they keep their queue positions when the client repeats
// them at another router. successors lists the client's new sessions; nothing is published unless there is exactly one. The
// returned function waits until the new router has read the times, and then withdraws them.
func (h *handler) publishWaitTimes(calls []departure.CallAge, successors []wamp.ID) (end func()) {
	if len(calls) == 0 || len(successors) != 1 {
		return func() {}
	}
	unmark := h.publishMoveRecordWithDetails(callWaitTimeRecords, moveRecordKey(successors[0]), departure.EncodeAges(calls, time.Now()))
	return func() {
		ctx, cancel := context.WithTimeout(context.Background(), otherRoutersWait)
		defer cancel()
		poll(ctx, func() bool {
			return len(h.set.sessionsWithMoveRecord(h.realm, successorRecords, moveRecordKey(h.session.ID))) == 0
		})
		unmark()
	}
}

// receiveWaitTimes reads how long the client's calls had waited when its previous, stopping router refused them, so that the
// repeated calls keep their queue positions. It runs only once.
func (h *handler) receiveWaitTimes() {
	s := h.replacement
	if _, listed := h.realm.Cluster.Session(s.predecessor); listed {
		h.realm.Cluster.Refresh(h.session.Context())
	}
	h.set.moveRecordRealm(h.realm, callWaitTimeRecords).SessionsOf(moveRecordKey(h.session.ID), func(mark *registry.SessionInfo) bool {
		var err error
		s.callWaitTimes, err = departure.DecodeAges([]byte(mark.Details), time.Now())
		if err != nil {
			h.set.Log.Warn("cannot decode the ages of a moved session's calls; they start last in their queues",
				"session", h.session.ID, "realm", h.realm.Name, "error", err)
		}
		return false
	})
}

// call passes a CALL to the dealer. In a session that has moved from a stopping router, the first calls may repeat calls
// that were queued and then refused there. These keep their waiting time, and so their position in the queue.
func (h *handler) call(m *wamp.Message) {
	s := h.replacement
	if s == nil || s.allCallsRepeated || strings.HasPrefix(m.URI, "wamp.") {
		h.dealer.Call(m)
		return
	}
	h.session.Via().BeforeWait()
	s.fetchWaitTimesOnce.Do(h.receiveWaitTimes)
	h.dealer.RepeatCall(m, &s.callWaitTimes)
	s.allCallsRepeated = s.callWaitTimes.Empty()
}
