package realms

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The values of handler.newCallMode, which say whether a session's new calls are passed to the dealer, held back or dropped.
const (
	callsAllowed uint32 = iota
	// callsHeld holds back new calls, unless the client is receiving a long stream of results, which keeps the session open
	// anyway.
	callsHeld
	// allCallsHeld holds back a closing session's new calls even while it receives a long stream of results. It applies
	// shortly before the time for closing the session runs out.
	allCallsHeld
	callsDropped
)

// longStreamAge is the age at which a streaming call is no longer expected to finish within one attempt to close its session
// (package departure).
const longStreamAge = 3 * time.Second

// refusalsWait is how long the router waits for the held-back calls of a closing session to be refused. It waits even if the
// time for closing the session has run out.
const refusalsWait = 200 * time.Millisecond

// lastRequestsWait is how long a closing session may take to handle the requests that were queued behind its dropped calls.
const lastRequestsWait = 500 * time.Millisecond

// maxLeasePoll is the longest pause between two checks whether a closing session still holds a lease. The pause grows, since
// each check is work for the cluster protocol's loop, and thousands of sessions may wait at once.
const maxLeasePoll = 200 * time.Millisecond

const droppedText = wampext.SessionEndingText

// windDown winds down a session whose client will be told to reconnect. It returns when the session has no registration and no
// open call, or when ctx ends.
func (h *handler) windDown(ctx context.Context) {
	now := time.Now()
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = now.Add(24 * time.Hour)
	}
	plain := closingSession{h.dealer, h, deadline}
	s := h.newLeavingCallee(plain, deadline)
	h.awaitLeases(ctx, now.Add(deadline.Sub(now)*3/4))
	now = time.Now()
	mover := h.newMover(s, deadline)
	d := departure.New(mover, now, deadline, h.session.RepeatsCalls())
	next := closeDelay{session: plain}
	mayEnd := func() bool {
		if h.stateDelaysDeparture(false) {
			plain.Hold(false) // the save may need calls, and its report is one
			return false
		}
		now := time.Now()
		next.observe(now)
		return d.Step(now) && !next.expectsAnotherCall(now) && !h.stateDelaysDeparture(true)
	}
	if !mayEnd() {
		poll(ctx, mayEnd)
	}
	s.endCalls()
	mover.complete(ctx, deadline)
	if ctx.Err() != nil && h.set.RefusesNewSessions.Load() {
		h.session.DrainTimedOut.Store(true)
	}
	h.newCallMode.Store(callsDropped)
	// Refuse the calls that wait for a callee first, and then the newer calls that were held back because the session is
	// closing. The client then repeats them in their original order.
	h.dealer.RefuseWaitingCalls(droppedText)
	h.dealer.EndOwnStreams()
	h.session.Wake()
	h.withdrawRegistrations()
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

// awaitLeases asks the session to release its leases, and waits until it has done so or deadline has passed. That lets its
// job finish, while the session keeps working. deadline should leave time for the session's open calls. The session gets
// no new lease afterwards. That matters even if it has no registration, since it can still register.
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

// stateDelaysDeparture reports whether the session must stay until its state is saved; see cluster.Node.DelaysDeparture.
func (h *handler) stateDelaysDeparture(commit bool) bool {
	return h.has(keepsState) && h.set.Node.DelaysDeparture(h.session.ID, commit)
}

// withdrawRegistrations ends the registrations of a session right before its GOODBYE.
func (h *handler) withdrawRegistrations() {
	h.dealer.Quiesce()
	h.set.Node.SendAway(h.session.ID)
}

// dropCall refuses a call as not executed, because its session is about to end. It leaves calls of the Go client unanswered
// instead: that client repeats them, as it does calls that were in flight when GOODBYE was sent.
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

// closingSession adapts a session's handler and dealer client to departure.Session.
type closingSession struct {
	*dealer.Client
	handler  *handler
	deadline time.Time
}

func (s closingSession) Open() (calls, invocations int) {
	waiting := s.handler.session.Waiting() // must precede OpenCalls, or a request that becomes an open call in between would be missed
	calls, invocations = s.OpenCalls()
	if calls > 0 {
		calls = max(calls-s.EndingStreams(), 0) // must follow OpenCalls, or a stream that ends in between would be subtracted twice
	}
	state := s.handler.newCallMode.Load()
	if state != callsHeld && state != allCallsHeld {
		calls += waiting
	}
	return calls, invocations
}

func (s closingSession) Hold(held bool) {
	h := s.handler
	if held {
		h.newCallMode.CompareAndSwap(callsAllowed, callsHeld)
		if time.Until(s.deadline) <= departure.FinalAttemptLead {
			h.holdAllCalls()
		}
	} else if h.newCallMode.CompareAndSwap(callsHeld, callsAllowed) || h.newCallMode.CompareAndSwap(allCallsHeld, callsAllowed) {
		h.session.Wake()
	}
}

// holdAllCalls holds back all new calls of a closing session, for the last attempt to close it without open calls before its
// time runs out. If the router is stopping, it also refuses the session's calls that wait for a busy callee under
// spec.queue. Some of them would otherwise start too late to finish before the session is closed.
func (h *handler) holdAllCalls() {
	if h.newCallMode.CompareAndSwap(callsHeld, allCallsHeld) && h.set.RefusesNewSessions.Load() {
		h.dealer.RefuseLimitedWaits(droppedText)
	}
}

// holdsCalls reports whether a new call has to wait because the session is about to end.
func (h *handler) holdsCalls() bool {
	state := h.newCallMode.Load()
	return state == allCallsHeld || state == callsHeld && !h.dealer.ReadsStream(longStreamAge)
}
