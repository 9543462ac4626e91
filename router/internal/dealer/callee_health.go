package dealer

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Where the declaration of a procedure has outlierDetection, the outcome of each call is recorded in
// the health of its registration. The methods here are called with mu held.

// recordAnswer records a progressive result or a final answer for outlier detection. failure is the URI of an ERROR, or "".
// A late answer to a call that has already ended only shows that the callee is not hung.
func (cl *calleeSide) recordAnswer(inv *invocation, failure string) {
	_, abandoned := inv.caller.(abandonedCaller)
	obeysInterrupt := inv.killed && failure == wamp.ErrCanceled || inv.countedAsInterrupted && failure != ""
	if inv.caller == nil || !inv.registration.detectsOutliers || obeysInterrupt {
		return
	}
	reg := inv.registration
	reg.noteAnswer()
	if abandoned {
		return
	}
	reg.failing = false
	reg.unansweredTime = 0
	switch {
	case failure == wamp.ErrTimeout && reg.forwardTimeout && !reachedTimeout(cl.dealer.realm.DeclaredTimeout(reg.id), inv.age()):
		// Not a failure: the callee enforced a forwarded timeout that was shorter than the declared timeout.
	case failure == wamp.ErrUnavailable || failure == wamp.ErrTimeout:
		cl.recordFailure(reg, inv.ejectionsAtDelivery)
	case reg.listsError(failure):
		reg.ensureHealth().NoteListedError()
		cl.recordFailure(reg, inv.ejectionsAtDelivery)
	default:
		reg.health.Answered(inv.ejectionsAtDelivery)
	}
}

// listsError reports whether outlierDetection.errors contains uri.
func (r *registration) listsError(uri string) bool {
	return r.overloadSettings.Errors != nil && slices.Contains(*r.overloadSettings.Errors, uri)
}

// ownError returns the URI of a callee's ERROR, or "" if the callee only passes on the error of a nested call. Outlier
// detection must not eject a callee because a service that it calls is overloaded or down.
func (i *invocation) ownError(m *wamp.Message) string {
	if i.caller == nil || !i.registration.detectsOutliers {
		return m.URI
	}
	switch {
	case (m.URI == wamp.ErrTimeout || m.URI == wamp.ErrUnavailable) && wampext.IsNotExecuted(m.Payload):
		return ""
	case i.registration.listsError(m.URI) && (wampext.IsNotExecuted(m.Payload) || wampext.HasRefusalCause(m.Payload)):
		return ""
	}
	return m.URI
}

// age returns the time since the INVOCATION was sent, or 0 if that is not known.
func (i *invocation) age() time.Duration {
	if i.since == 0 {
		return 0
	}
	return time.Duration(backlog.Now() - i.since)
}

// reachedTimeout reports whether a timeout is set and elapsed is at least 90 % of it. The other 10 % allow for the call's
// transit to the callee.
func reachedTimeout(timeout, elapsed time.Duration) bool {
	return timeout > 0 && elapsed >= timeout-timeout/10
}

// recordInterrupt records for outlier detection that a call has timed out at the callee, or that its caller has given up.
// sendsInterrupt is true if the callee gets INTERRUPT. In that case, and with spec.queue, startAbandonTimer records the call's
// later failures.
func (cl *calleeSide) recordInterrupt(id wamp.ID, inv *invocation, i *calls.Interruption, sendsInterrupt bool) {
	reg := inv.registration
	if !reg.detectsOutliers {
		return
	}
	timeout := cl.dealer.realm.DeclaredTimeout(reg.id)
	if timeout <= 0 {
		return
	}
	timedOut := i.Reason == wamp.ErrTimeout
	failed := timedOut && reg.timeoutIsFailure(inv, timeout)
	for range cl.countUnanswered(inv, timeout, failed) {
		cl.recordFailure(reg, inv.ejectionsAtDelivery)
	}
	if timedOut && !sendsInterrupt && reg.capacity() > 0 && reg.overloadSettings.Queue == nil {
		cl.watchTimedOutCalls(id, timeout)
	}
}

// timeoutIsFailure reports whether the timeout of inv counts as a failure of the callee, which must have been silent for
// about the declared timeout. Neither time spent in a queue nor a caller's shorter timeout counts against the callee.
func (r *registration) timeoutIsFailure(inv *invocation, timeout time.Duration) bool {
	elapsed := inv.age()
	if inv.streamed {
		elapsed = min(elapsed, time.Duration(backlog.Now()-r.answeredAt))
	}
	if r.failing && r.capacity() > 0 {
		// If the callee hangs, later calls wait in a queue and arrive with little of their timeout left. No single call then
		// spends a full timeout at the callee, so add up the times that they spend there.
		r.unansweredTime += elapsed / time.Duration(r.capacity())
	}
	if !reachedTimeout(timeout, max(elapsed, r.unansweredTime)) {
		return false
	}
	r.failing = true
	r.unansweredTime = 0
	return true
}

// watchTimedOutCalls checks once per timeout, until invocation id ends, whether timed-out calls fill the callee's concurrency
// limit, and records a failure if so. Such a callee gets no new calls, so it could not fail in any other way.
func (cl *calleeSide) watchTimedOutCalls(id wamp.ID, timeout time.Duration) {
	time.AfterFunc(timeout, func() {
		cl.mu.Lock()
		defer cl.mu.Unlock()
		inv := cl.invocations.Get(id)
		if inv == nil {
			return
		}
		reg := inv.registration
		if reg.isFullOfTimedOutCalls() {
			cl.recordFailure(reg, reg.health.Period())
		}
		cl.watchTimedOutCalls(id, timeout)
	})
}

func (cl *calleeSide) recordFailure(reg *registration, period uint32) {
	cl.dealer.realm.CallFailed(reg.ensureHealth(), period, reg.id, cl.session.ID)
}

// ensureHealth returns the registration's outlier detection state, and creates it if necessary.
func (r *registration) ensureHealth() *calls.CalleeHealth {
	if r.health == nil {
		r.health = &calls.CalleeHealth{}
	}
	return r.health
}
