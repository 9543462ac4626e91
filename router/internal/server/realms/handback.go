package realms

import (
	"context"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/ages"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has both routers' part in the repeat of a moving session's waiting calls. Their ages travel in a mark. The
// stopping router adds it before it unlists the session, and removes it when the successor's router has removed its own
// entry in successorMarks.

// handBackCalls hands back the session's calls that have reached no callee, and returns them. The client must hold its new
// calls. A call that was declined or lost stays, and gets a moment to reach a callee.
func (h *handler) handBackCalls() []ages.Call {
	// Other routers may yet return calls: at first those that were sent without a credit, and then those with the last credit.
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

// offerAges passes the ages of calls to the session's successor, unless several sessions claim to be that. It returns a
// function that waits until the successor's router has them, and ends the offer.
func (h *handler) offerAges(calls []ages.Call, successors []wamp.ID) (end func()) {
	if len(calls) == 0 || len(successors) != 1 {
		return func() {}
	}
	unmark := h.markWith(ageMarks, markKey(successors[0]), ages.Encode(calls, time.Now()))
	return func() {
		ctx, cancel := context.WithTimeout(context.Background(), otherRoutersWait)
		defer cancel()
		poll(ctx, func() bool { return len(h.set.marked(h.realm, successorMarks, markKey(h.session.ID))) == 0 })
		unmark()
	}
}

// receiveAges reads what the predecessor's router has offered. It runs once, through succession.received.
func (h *handler) receiveAges() {
	s := h.succession
	if _, listed := h.realm.Cluster.Session(s.predecessor); listed {
		h.realm.Cluster.Refresh(h.session.Context())
	}
	h.set.marks(h.realm, ageMarks).SessionsOf(markKey(h.session.ID), func(mark *cluster.SessionInfo) bool {
		var err error
		s.ages, err = ages.Decode([]byte(mark.Details), time.Now())
		if err != nil {
			h.set.Log.Warn("cannot decode the ages of a moved session's calls; they start last in their queues",
				"session", h.session.ID, "realm", h.realm.Name, "error", err)
		}
		return false
	})
}

// call passes a CALL to the dealer. The first calls of a successor include the repeats of those that were handed back.
func (h *handler) call(m *wamp.Message) {
	s := h.succession
	if s == nil || s.repeated || strings.HasPrefix(m.URI, "wamp.") {
		h.dealer.Call(m)
		return
	}
	h.session.Via().BeforeWait()
	s.received.Do(h.receiveAges)
	h.dealer.RepeatCall(m, &s.ages)
	s.repeated = s.ages.Empty()
}
