package realms

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file implements the stopping router's side of a move, in which a client opens a session at another router while its
// calls here finish. Package wampext describes the protocol.

const (
	// moveNoticeDelay is how long a stopping router waits for a session's open calls before it asks the client to move to
	// another router. Short calls end within that time, and their client simply reconnects.
	moveNoticeDelay = 250 * time.Millisecond
	// After a stopping router has asked a client to move to another router, it avoids holding back the client's new calls
	// for newSessionWait. The client's reply, a call of wamp.session.prepare_move, would queue behind a held call.
	newSessionWait = time.Second
	// waitingCallsWait is how long a session's move to another router waits for its queued calls to reach a callee. After
	// that, later calls may overtake them (P7 in docs/guarantees.md).
	waitingCallsWait = time.Second
	// otherRoutersWait is how long a session's move waits for other routers to report the client's new session, and to
	// receive on_leave for the old session.
	otherRoutersWait = time.Second
	// moveCompletionTimeout is how long the router waits for a client to finish moving to another router, after it has answered the
	// client's call of wampext.PrepareMoveProcedure.
	moveCompletionTimeout = 3 * time.Second
)

const movedText = "this session has moved to another router: repeat the request in its successor"

// moveState tracks the steps of a client that the router has asked to move to another router.
type moveState struct {
	// prepareRequestID is the request id of the client's call of wampext.PrepareMoveProcedure, or 0 before that call.
	prepareRequestID atomic.Uint64
	// prepared is set just before the call of wampext.PrepareMoveProcedure is answered.
	prepared atomic.Bool
	// begun is true once the client has called wamp.session.move, the last step of its move to another router. Only the
	// goroutine that reads the connection uses it.
	begun bool
	// done is closed when the call of wampext.MoveProcedure is answered, and the client's new router needs nothing more from this
	// router.
	done chan struct{}
}

// sessionMover wraps a session that a stopping router is draining, and lets its client move to another router. Once the
// client has opened a session there, two kinds of open calls no longer delay the drain: the client's own calls, and its
// invocations with duringHandover: Overlap.
type sessionMover struct {
	departure.Session
	handler *handler
	// notifyAt is the earliest time at which the client is asked to move to another router, and latestMoveStart the latest
	// time at which the move may begin. A later move would start the calls that were held back, only for the drain's
	// deadline to cut them off.
	notifyAt, latestMoveStart time.Time

	state      *moveState // nil until the client is asked to move
	notifiedAt time.Time
	// ready is true if the last call of Open found that the client's move to another router can begin. Open then reports no
	// open calls.
	ready bool
}

// newMover wraps s in a departure.Session that asks the client to move to another router. It asks only if this router stops,
// and both the client and the realm allow moves.
func (h *handler) newMover(s departure.Session, deadline time.Time) *sessionMover {
	m := &sessionMover{Session: s, handler: h}
	if h.supportsMoves && h.set.RefusesNewSessions.Load() && !h.realm.moves.disabled.Load() {
		m.notifyAt = time.Now().Add(moveNoticeDelay)
		m.latestMoveStart = deadline.Add(-departure.FinalAttemptLead)
	}
	return m
}

// Open implements departure.Session. It also asks the client to move if calls are still open at notifyAt.
func (m *sessionMover) Open() (calls, invocations int) {
	calls, invocations = m.Session.Open()
	now := time.Now()
	m.ready = false
	if calls+invocations == 0 || now.Before(m.notifyAt) || !now.Before(m.latestMoveStart) {
		return calls, invocations
	}
	overlapping := len(m.overlappingInvocations()) // count these last, so that one that ends between the two counts is not subtracted
	if calls+overlapping == 0 {
		return calls, invocations
	}
	if m.state == nil {
		m.notify(now)
	}
	if !m.canMove() {
		return calls, invocations
	}
	if invocations > overlapping {
		return calls, invocations - overlapping
	}
	m.ready = true
	return 0, 0
}

// canMove reports whether the client has opened its new session at another router, and only invocations can still delay the
// move.
//
// A call that is still queued for a callee delays the move, unless the client repeats refused calls in order. Otherwise it
// might be refused at the drain deadline, and be repeated after the new session's calls. Calls that spec.queue will time out
// before m.latestMoveStart are exempt, because the caller of an overloaded service always has some; see flushQueuedCalls.
func (m *sessionMover) canMove() bool {
	if m.state == nil || m.state.prepareRequestID.Load() == 0 || !time.Now().Before(m.latestMoveStart) {
		return false
	}
	return m.handler.session.Has(session.CallerOrderedRepeats) || !m.handler.dealer.CallsWaitUntil(m.latestMoveStart)
}

// overlappingInvocations returns the invocations that may finish in this session while the client's new session already gets calls. It
// returns nil for a callee with a concurrency limit, because the two sessions together would exceed that limit.
func (m *sessionMover) overlappingInvocations() []wamp.ID {
	if !m.handler.session.Has(session.CalleeOverlappingMoves) {
		return nil
	}
	callee := m.handler.dealer
	open := callee.UnfinishedOf(func(wamp.Match, string) bool { return true }, time.Time{}).Overlapping
	if len(open) == 0 {
		return nil
	}
	for _, w := range callee.Workloads() {
		if w.Limit > 0 {
			return nil
		}
	}
	return open
}

// Workloads returns the open invocations of each registration, except those that may continue after the client has moved to
// another router. They are omitted because a long invocation keeps the drain from pausing the registrations with short
// calls.
func (m *sessionMover) Workloads() map[wamp.ID]departure.Workload {
	all := m.Session.Workloads()
	if !m.canMove() {
		return all
	}
	overlaps := map[wamp.ID]bool{}
	for _, id := range m.overlappingInvocations() {
		overlaps[id] = true
	}
	for id, w := range all {
		w.Open = slices.DeleteFunc(w.Open, func(invocation wamp.ID) bool { return overlaps[invocation] })
		w.Streams = min(w.Streams, len(w.Open))
		all[id] = w
	}
	return all
}

// Hold sets whether the session's new calls are held back. They are not held for newSessionWait after a client with open
// calls was asked to move to another router, because the client replies with a call of wamp.session.prepare_move.
func (m *sessionMover) Hold(held bool) {
	if held && time.Since(m.notifiedAt) < newSessionWait && m.state.prepareRequestID.Load() == 0 {
		calls, _ := m.Session.Open()
		held = calls == 0 || !time.Now().Before(m.latestMoveStart)
	}
	m.Session.Hold(held)
}

func (m *sessionMover) notify(now time.Time) {
	m.state = &moveState{done: make(chan struct{})}
	if !m.handler.move.CompareAndSwap(nil, m.state) { // another goroutine is already closing the session, because its token expires
		return
	}
	m.notifiedAt = now
	m.Session.Hold(false)
	s := m.handler.session
	details := wamp.MustDict(s.Format(), map[string]any{"topic": wampext.StopTopic})
	_ = s.Send(&wamp.Message{Type: wamp.Event, ID: wampext.StopSubscription, Publication: 1, Dict: details}) // if this fails, the client simply does not move
}

// complete performs the last steps of the client's move to another router, once the drain has found that the session may
// end. It returns when the session's open calls are answered, or when ctx ends. It does nothing if the client does not move.
func (m *sessionMover) complete(ctx context.Context, deadline time.Time) {
	if !m.ready {
		return
	}
	h := m.handler
	h.withdrawRegistrations()
	m.Session.Hold(false)
	m.state.prepared.Store(true)
	h.answerMoveCall(wamp.ID(m.state.prepareRequestID.Load()))
	select {
	case <-m.state.done:
	case <-time.After(moveCompletionTimeout):
	case <-ctx.Done():
	}
	rest := departure.New(m.Session, time.Now(), deadline, true)
	poll(ctx, func() bool { return rest.Step(time.Now()) })
}

// handleMove handles the calls of wampext.PrepareMoveProcedure and wampext.MoveProcedure, and refuses new requests after the latter. It
// reports whether it has handled m.
func (h *handler) handleMove(state *moveState, m *wamp.Message) bool {
	isCall := m.Type == wamp.Call && !h.session.Continues()
	switch {
	case isCall && state.begun:
		h.dealer.HandBackCall(m, movedText)
	case isCall && wampext.IsMoveProcedure(m.URI):
		h.handleMoveCall(state, m)
	case state.begun && m.Type == wamp.Publish:
		if acknowledge, _ := m.Dict.Bool("acknowledge"); acknowledge {
			h.session.Refuse(m.Type, m.Request, wamp.ErrUnavailable, movedText)
		}
	case state.begun && (m.Type == wamp.Register || m.Type == wamp.Unregister || m.Type == wamp.Subscribe):
		h.session.Refuse(m.Type, m.Request, wamp.ErrUnavailable, movedText)
	default:
		return false
	}
	return true
}

func (h *handler) handleMoveCall(state *moveState, m *wamp.Message) {
	switch {
	case m.URI == wampext.PrepareMoveProcedure && state.prepareRequestID.CompareAndSwap(0, uint64(m.Request)):
	case m.URI == wampext.MoveProcedure && state.prepared.Load():
		state.begun = true
		endOffer := h.moveOut()
		h.answerMoveCall(m.Request)
		go func() {
			endOffer()
			close(state.done)
		}()
	default:
		h.session.Refuse(wamp.Call, m.Request, wamp.ErrInvalidArgument,
			"call "+wampext.PrepareMoveProcedure+" once, and "+wampext.MoveProcedure+" after its result")
	}
}

// moveOut removes the session of a client that moves to another router from the realm, but leaves its open calls and
// invocations running. It returns when no request of the client's new session can overtake a request of this session. It
// also publishes how long the calls that the client will repeat have already waited. The result endOffer withdraws those
// times, after waiting for the new router to read them.
func (h *handler) moveOut() (endOffer func()) {
	h.session.Via().BeforeWait()
	var handedBack []departure.CallAge
	if h.session.Has(session.CallerOrderedRepeats) {
		handedBack = h.handBackCalls()
	} else {
		h.flushQueuedCalls()
	}
	ctx, cancel := context.WithTimeout(h.session.Context(), otherRoutersWait)
	defer cancel()
	h.unwatchLiveness()
	successors := h.successors(ctx)
	endOffer = h.publishWaitTimes(handedBack, successors)
	h.addMoving(successors)
	h.recordExitReason("")
	h.removeFromCluster(func() {
		if !h.HasOpenInvocations() {
			h.dealer.GoodbyeSent()
		}
	})
	h.broker.Leave()
	h.realm.Cluster.AwaitDelivery(onLeave, true)
	h.awaitOnLeave(ctx)
	return endOffer
}

// flushQueuedCalls waits up to waitingCallsWait for the session's queued calls to reach a callee. It then refuses the remaining
// calls whose wait spec.queue limits, since they would arrive after on_leave (P7 in docs/guarantees.md). A longer wait would
// hold up all other requests of the client.
func (h *handler) flushQueuedCalls() {
	ctx, cancel := context.WithTimeout(h.session.Context(), waitingCallsWait)
	defer cancel()
	poll(ctx, func() bool { return !h.dealer.CallsWait() })
	h.dealer.RefuseLimitedWaits(movedText)
}

// successors returns the IDs of the sessions at other routers that have joined to replace this session.
func (h *handler) successors(ctx context.Context) []wamp.ID {
	key := moveRecordKey(h.session.ID)
	if found := h.set.sessionsWithMoveRecord(h.realm, successorRecords, key); len(found) > 0 {
		return found
	}
	h.realm.Cluster.Refresh(ctx)
	return h.set.sessionsWithMoveRecord(h.realm, successorRecords, key)
}

// awaitOnLeave waits until the session's on_leave event has reached its subscribers, so that it precedes on_join of the
// client's new session.
func (h *handler) awaitOnLeave(ctx context.Context) {
	if !h.realm.hasSubscribers(onLeave) {
		return
	}
	published := make(chan struct{})
	h.realm.Cluster.AfterMetaEvents(onLeave, func() { close(published) })
	select {
	case <-published:
	case <-ctx.Done():
	}
}

func (h *handler) answerMoveCall(request wamp.ID) {
	if h.session.Open() {
		_ = h.session.Send(&wamp.Message{Type: wamp.Result, Request: request}) // it fails only if the connection has ended
	}
}
