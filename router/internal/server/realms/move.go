package realms

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/ages"
	"github.com/wamp-operator/wamp-operator/router/internal/base/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the stopping router's side of the protocol that package move describes.

const (
	// noticeAfter is how long the router waits for a session's open calls before it offers a move. Short calls end within
	// that time, and their client simply reconnects.
	noticeAfter = 250 * time.Millisecond
	// successorWait is how long after the notice no call is held, since the client's next step would wait behind it.
	successorWait = time.Second
	// waitingCallsWait is how long a move waits for calls that have no callee. Later calls may overtake them then (P7).
	waitingCallsWait = time.Second
	// otherRoutersWait is how long a move waits for other routers to report the successor and to get on_leave.
	otherRoutersWait = time.Second
	// lastStepWait is how long a move may take after it was prepared.
	lastStepWait = 3 * time.Second
)

const movedText = "this session has moved to another router: repeat the request in its successor"

// moveState is that of a session which has got the notice.
type moveState struct {
	// prepare is the request id of the client's call of move.PrepareProcedure, or 0 before that call.
	prepare atomic.Uint64
	// prepared is set before that call is answered.
	prepared atomic.Bool
	// begun is set by the call of move.Procedure. It belongs to the goroutine that reads the connection.
	begun bool
	// done is closed when that call is answered, and the router of the successor needs nothing more from this one.
	done chan struct{}
}

// mover is a departure.Session that can end with open calls once its client has a successor. These are the session's own
// calls, and its invocations with duringHandover: Overlap.
type mover struct {
	departure.Session
	handler *handler
	// noticeAt is when the notice is due, and lastStart is the latest time for a move. Calls that are held after that
	// would be cut by the deadline if they were released.
	noticeAt, lastStart time.Time

	state     *moveState // nil before the notice
	noticedAt time.Time
	// ready reports that the last Open has left out the session's calls.
	ready bool
}

// newMover returns a departure.Session that offers a move, if the router stops and both client and realm allow moves.
func (h *handler) newMover(s departure.Session, deadline time.Time) *mover {
	m := &mover{Session: s, handler: h}
	if h.moves && h.set.Refusing.Load() && !h.realm.moves.disabled.Load() {
		m.noticeAt = time.Now().Add(noticeAfter)
		m.lastStart = deadline.Add(-departure.LastAttempt)
	}
	return m
}

// Open implements departure.Session, and sends the notice when that is due.
func (m *mover) Open() (calls, invocations int) {
	calls, invocations = m.Session.Open()
	now := time.Now()
	m.ready = false
	if calls+invocations == 0 || now.Before(m.noticeAt) || !now.Before(m.lastStart) {
		return calls, invocations
	}
	overlapping := len(m.overlapping()) // afterwards, so that an invocation that ends in between still counts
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

// canMove reports whether the client has a successor, and only invocations can still delay its move.
//
// Unless the client repeats calls in order, a waiting call delays the move, since it might be refused at the deadline and
// repeated after the successor's calls. A call whose wait spec.queue ends earlier does not, because the caller of an overloaded
// pool always has such calls; see endWaits.
func (m *mover) canMove() bool {
	if m.state == nil || m.state.prepare.Load() == 0 || !time.Now().Before(m.lastStart) {
		return false
	}
	return m.handler.session.Has(session.CallerOrderedRepeats) || !m.handler.dealer.CallsWaitUntil(m.lastStart)
}

// overlapping returns the invocations that may finish in this session while the successor gets new ones. A session with a
// limit of concurrency has none, because the two sessions together would exceed that limit.
func (m *mover) overlapping() []wamp.ID {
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

// Workloads implements departure.Session. It leaves out the invocations that do not delay the move, since a departure
// does not pause short calls while it sees a long one.
func (m *mover) Workloads() map[wamp.ID]departure.Workload {
	all := m.Session.Workloads()
	if !m.canMove() {
		return all
	}
	overlaps := map[wamp.ID]bool{}
	for _, id := range m.overlapping() {
		overlaps[id] = true
	}
	for id, w := range all {
		w.Open = slices.DeleteFunc(w.Open, func(invocation wamp.ID) bool { return overlaps[invocation] })
		w.Streams = min(w.Streams, len(w.Open))
		all[id] = w
	}
	return all
}

// Hold implements departure.Session.
func (m *mover) Hold(held bool) {
	if held && time.Since(m.noticedAt) < successorWait && m.state.prepare.Load() == 0 {
		calls, _ := m.Session.Open()
		held = calls == 0 || !time.Now().Before(m.lastStart)
	}
	m.Session.Hold(held)
}

func (m *mover) notify(now time.Time) {
	m.state = &moveState{done: make(chan struct{})}
	if !m.handler.move.CompareAndSwap(nil, m.state) { // the session's token expires at the same time
		return
	}
	m.noticedAt = now
	m.Session.Hold(false)
	s := m.handler.session
	details := wamp.MustDict(s.Format(), map[string]any{"topic": move.NoticeTopic})
	_ = s.Send(&wamp.Message{Type: wamp.Event, ID: move.NoticeSubscription, Publication: 1, Dict: details}) // without the notice, the client stays
}

// complete is called when the departure is over. If the client is to move, it returns when the open calls are answered, or
// when ctx ends.
func (m *mover) complete(ctx context.Context, deadline time.Time) {
	if !m.ready {
		return
	}
	h := m.handler
	h.withdraw()
	m.Session.Hold(false)
	m.state.prepared.Store(true)
	h.answerStep(wamp.ID(m.state.prepare.Load()))
	select {
	case <-m.state.done:
	case <-time.After(lastStepWait):
	case <-ctx.Done():
	}
	rest := departure.New(m.Session, time.Now(), deadline, true)
	poll(ctx, func() bool { return rest.Step(time.Now()) })
}

// handleMove handles the steps of a move, and refuses the requests that follow the last one. It reports false for all
// other messages.
func (h *handler) handleMove(state *moveState, m *wamp.Message) bool {
	isCall := m.Type == wamp.Call && !h.session.Continues()
	switch {
	case isCall && state.begun:
		h.dealer.HandBackCall(m, movedText)
	case isCall && move.IsProcedure(m.URI):
		h.takeStep(state, m)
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

func (h *handler) takeStep(state *moveState, m *wamp.Message) {
	switch {
	case m.URI == move.PrepareProcedure && state.prepare.CompareAndSwap(0, uint64(m.Request)):
	case m.URI == move.Procedure && state.prepared.Load():
		state.begun = true
		endOffer := h.moveOut()
		h.answerStep(m.Request)
		go func() {
			endOffer()
			close(state.done)
		}()
	default:
		h.session.Refuse(wamp.Call, m.Request, wamp.ErrInvalidArgument,
			"call "+move.PrepareProcedure+" once, and "+move.Procedure+" after its result")
	}
}

// moveOut ends all of the session but its open calls and invocations. It returns when no request of the successor can
// overtake one of this session. The result is that of offerAges.
func (h *handler) moveOut() (endOffer func()) {
	h.session.Via().BeforeWait()
	var handedBack []ages.Call
	if h.session.Has(session.CallerOrderedRepeats) {
		handedBack = h.handBackCalls()
	} else {
		h.endWaits()
	}
	ctx, cancel := context.WithTimeout(h.session.Context(), otherRoutersWait)
	defer cancel()
	h.unwatchSilence()
	successors := h.successors(ctx)
	endOffer = h.offerAges(handedBack, successors)
	h.addMoving(successors)
	h.noteEnding("")
	h.unlist(func() {
		if !h.Awaited() {
			h.dealer.GoodbyeSent()
		}
	})
	h.broker.Leave()
	h.realm.Cluster.AwaitDelivery(onLeave, true)
	h.awaitOnLeave(ctx)
	return endOffer
}

// endWaits waits a moment for the session's calls to reach a callee. It then refuses those whose wait spec.queue limits,
// since they would arrive after on_leave (P7). To wait longer would hold up all other requests of the client.
func (h *handler) endWaits() {
	ctx, cancel := context.WithTimeout(h.session.Context(), waitingCallsWait)
	defer cancel()
	poll(ctx, func() bool { return !h.dealer.CallsWait() })
	h.dealer.RefuseLimitedWaits(movedText)
}

// successors returns the sessions that have joined to replace this one. Routers before 0.8.0 do not report theirs.
func (h *handler) successors(ctx context.Context) []wamp.ID {
	key := markKey(h.session.ID)
	if found := h.set.marked(h.realm, successorMarks, key); len(found) > 0 {
		return found
	}
	h.realm.Cluster.Refresh(ctx)
	return h.set.marked(h.realm, successorMarks, key)
}

// awaitOnLeave waits until subscribers have the on_leave of the session, so that the successor's on_join follows it.
func (h *handler) awaitOnLeave(ctx context.Context) {
	if !h.realm.subscribed(onLeave) {
		return
	}
	published := make(chan struct{})
	h.realm.Cluster.AfterMetaEvents(onLeave, func() { close(published) })
	select {
	case <-published:
	case <-ctx.Done():
	}
}

func (h *handler) answerStep(request wamp.ID) {
	if h.session.Open() {
		_ = h.session.Send(&wamp.Message{Type: wamp.Result, Request: request}) // it fails only if the connection has ended
	}
}
