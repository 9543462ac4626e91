package realms

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// What happens to the new calls of a session.
const (
	callsPass uint32 = iota
	// callsHeld holds them unless the session reads a long stream. The session could not end anyway then.
	callsHeld
	// allCallsHeld holds them without that exception, shortly before the session ends in any case.
	allCallsHeld
	callsDropped
)

// longStream is the age from which on a stream is not expected to end within an attempt of package departure.
const longStream = 3 * time.Second

// refusalsWait is the time for refusing the calls that were held. It applies also after the deadline.
const refusalsWait = 200 * time.Millisecond

// lastRequestsWait is the time for requests that wait behind the calls that are dropped.
const lastRequestsWait = 500 * time.Millisecond

// maxLeasePoll is the longest pause between two checks for the leases of a session. The pause grows, since each check is work
// for the control step, and thousands of sessions may wait at once.
const maxLeasePoll = 200 * time.Millisecond

const droppedText = refusals.SessionEnds

// retire prepares the end of a session whose client is to connect again. It returns when the session
// has no registration and no open call, or when ctx ends.
func (h *handler) retire(ctx context.Context) {
	now := time.Now()
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = now.Add(24 * time.Hour)
	}
	plain := retiring{h.dealer, h, deadline}
	s := h.newLeavingCallee(plain, deadline)
	if h.dealer.Registered() {
		h.awaitLeases(ctx, now.Add(deadline.Sub(now)*3/4))
		now = time.Now()
	}
	mover := h.newMover(s, deadline)
	d := departure.New(mover, now, deadline, h.session.RepeatsCalls())
	next := nextCall{session: plain}
	mayEnd := func() bool {
		now := time.Now()
		next.observe(now)
		return d.Step(now) && !next.expected(now)
	}
	if !mayEnd() {
		poll(ctx, mayEnd)
	}
	s.endCalls()
	mover.complete(ctx, deadline)
	if ctx.Err() != nil && h.set.Refusing.Load() {
		h.session.DrainTimedOut.Store(true)
	}
	h.newCalls.Store(callsDropped)
	h.dealer.RefuseWaitingCalls(droppedText) // before the calls behind them, which keeps their order in the next session
	h.dealer.EndOwnStreams()
	h.session.Wake()
	h.withdraw()
	refusing, stop := context.WithTimeout(context.WithoutCancel(ctx), refusalsWait)
	defer stop()
	poll(refusing, func() bool { return h.session.Waiting() == 0 })
	ctx, cancel := context.WithTimeout(ctx, lastRequestsWait)
	defer cancel()
	poll(ctx, func() bool {
		calls, invocations := s.Open()
		return calls+invocations == 0
	})
}

// awaitLeases asks the session for its leases, and waits until it has released them, so that its background work
// can finish. It is served meanwhile. The rest of the time is left for its open calls.
func (h *handler) awaitLeases(ctx context.Context, deadline time.Time) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	began := time.Now()
	for ctx.Err() == nil && h.set.Node.RecallLeases(h.session.ID) {
		time.Sleep(min(pollEvery+time.Since(began)/8, maxLeasePoll, time.Until(deadline)+time.Millisecond))
	}
	if ctx.Err() != nil && h.set.Node.RecallLeases(h.session.ID) {
		h.set.Log.Warn("ending a session whose job has not stopped within three quarters of the time left by drainTimeout or by its token",
			"session", h.session.ID, "realm", h.realm.Name, "waited", time.Since(began).Round(time.Millisecond))
	}
}

// withdraw ends the registrations of a session right before its GOODBYE.
func (h *handler) withdraw() {
	h.dealer.Quiesce()
	h.set.Node.SendAway(h.session.ID)
}

// dropCall refuses a call that is not executed because its session is about to end. The calls of the Go client stay
// open instead, like those that cross GOODBYE on the connection, and the client repeats them.
func (h *handler) dropCall(m *wamp.Message) {
	if !h.goClient && !h.session.Continues() && h.session.Open() {
		h.dealer.HandBackCall(m, droppedText)
	}
}

// poll waits until done reports true, or ctx ends.
func poll(ctx context.Context, done func() bool) {
	for ctx.Err() == nil && !done() {
		time.Sleep(pollEvery)
	}
}

// retiring implements departure.Session.
type retiring struct {
	*dealer.Client
	handler  *handler
	deadline time.Time
}

func (r retiring) Open() (calls, invocations int) {
	waiting := r.handler.session.Waiting() // first, since a request moves on from there
	calls, invocations = r.OpenCalls()
	if calls > 0 {
		calls = max(calls-r.EndingStreams(), 0) // afterwards, so that a stream that ends in between still counts
	}
	state := r.handler.newCalls.Load()
	if state != callsHeld && state != allCallsHeld {
		calls += waiting
	}
	return calls, invocations
}

func (r retiring) Hold(held bool) {
	h := r.handler
	if held {
		h.newCalls.CompareAndSwap(callsPass, callsHeld)
		if time.Until(r.deadline) <= departure.LastAttempt {
			h.holdAllCalls()
		}
	} else if h.newCalls.CompareAndSwap(callsHeld, callsPass) || h.newCalls.CompareAndSwap(allCallsHeld, callsPass) {
		h.session.Wake()
	}
}

// holdAllCalls begins the last attempt. A stopping router also refuses the calls that spec.queue would send during that
// attempt, since the deadline would cut those that are sent last.
func (h *handler) holdAllCalls() {
	if h.newCalls.CompareAndSwap(callsHeld, allCallsHeld) && h.set.Refusing.Load() {
		h.dealer.RefuseLimitedWaits(droppedText)
	}
}

// holdsCalls reports whether a new call has to wait because the session is about to end.
func (h *handler) holdsCalls() bool {
	state := h.newCalls.Load()
	return state == allCallsHeld || state == callsHeld && !h.dealer.ReadsStream(longStream)
}
