package realms

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the router's side of the protocol that package move describes.

const (
	// noticeAfter is how long a session may take to leave without a move. That is enough for short calls, and then other
	// clients never see two sessions of the client.
	noticeAfter = 250 * time.Millisecond
	// successorWait is how long after the notice no call is held, since the client's next step would wait behind it.
	successorWait = time.Second
	// waitingCallsWait is how long a move waits for calls that have no callee. Later calls may overtake them then (P7).
	waitingCallsWait = time.Second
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
	// done is closed when that call is answered.
	done chan struct{}
}

// mover is a departure.Session whose own calls do not keep it once its client has a successor.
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

// newMover returns a departure.Session that offers a move, if the router stops and the client is able to move.
func (h *handler) newMover(s departure.Session, deadline time.Time) *mover {
	m := &mover{Session: s, handler: h}
	if h.moves && h.set.Refusing.Load() {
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
	if calls == 0 || now.Before(m.noticeAt) || !now.Before(m.lastStart) {
		return calls, invocations
	}
	if m.state == nil {
		m.notify(now)
	}
	m.ready = invocations == 0 && m.state.prepare.Load() != 0 && !m.handler.dealer.CallsWait()
	if m.ready {
		return 0, 0
	}
	return calls, invocations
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
		h.dealer.RefuseCall(m, wamp.ErrUnavailable, movedText)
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
		h.moveOut()
		h.answerStep(m.Request)
		close(state.done)
	default:
		h.session.Refuse(wamp.Call, m.Request, wamp.ErrInvalidArgument,
			"call "+move.PrepareProcedure+" once, and "+move.Procedure+" after its result")
	}
}

// moveOut ends all of the session but its open calls. It returns when no request of the successor can overtake one of
// this session.
func (h *handler) moveOut() {
	h.session.Via().BeforeWait()
	ctx, cancel := context.WithTimeout(h.session.Context(), waitingCallsWait)
	defer cancel()
	poll(ctx, func() bool { return !h.dealer.CallsWait() })
	h.unwatchSilence()
	h.GoodbyeSent()
	h.broker.Leave()
	h.realm.Cluster.AwaitDelivery(onLeave, true)
}

func (h *handler) answerStep(request wamp.ID) {
	if h.session.Open() {
		_ = h.session.Send(&wamp.Message{Type: wamp.Result, Request: request}) // it fails only if the connection has ended
	}
}
