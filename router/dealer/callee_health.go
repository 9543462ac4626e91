package dealer

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Where the declaration of a procedure has outlierDetection, the outcome of each call is recorded in
// the health of its registration. The methods here are called with mu held.

// recordAnswer records a progressive result or the final answer of the callee. failure is the URI of an ERROR. The
// answer to a call that has ended without it only shows that the callee is not hung.
func (cl *calleeSide) recordAnswer(inv *invocation, failure string) {
	_, abandoned := inv.caller.(abandonedCaller)
	obeysInterrupt := inv.killed && failure == wamp.ErrCanceled || inv.counted && failure != ""
	if inv.caller == nil || !inv.registration.watched || obeysInterrupt {
		return
	}
	reg := inv.registration
	reg.noteAnswer()
	if abandoned {
		return
	}
	reg.failing = false
	reg.silence = 0
	switch {
	case failure == wamp.ErrTimeout && reg.forwardTimeout && !usedUp(cl.dealer.realm.DeclaredTimeout(reg.id), inv.age()):
		// It has enforced what was left of a timeout.
	case failure == wamp.ErrUnavailable || failure == wamp.ErrTimeout:
		cl.recordFailure(reg, inv.period)
	case reg.listsError(failure):
		reg.ensureHealth().NoteListedError()
		cl.recordFailure(reg, inv.period)
	default:
		reg.health.Answered(inv.period)
	}
}

// listsError reports whether outlierDetection.errors has a URI.
func (r *registration) listsError(uri string) bool {
	return r.pool.Errors != nil && slices.Contains(*r.pool.Errors, uri)
}

// ownError returns the URI of a callee's ERROR, or "" if the callee only passes on the error of a nested call. The
// overload or outage of one service must not eject its callers.
func (i *invocation) ownError(m *wamp.Message) string {
	if i.caller == nil || !i.registration.watched {
		return m.URI
	}
	switch {
	case (m.URI == wamp.ErrTimeout || m.URI == wamp.ErrUnavailable) && refusals.IsMarked(m.Payload):
		return ""
	case i.registration.listsError(m.URI) && (refusals.IsMarked(m.Payload) || refusals.HasCause(m.Payload)):
		return ""
	}
	return m.URI
}

// age returns how long the callee has had the call, or 0 if that is not known.
func (i *invocation) age() time.Duration {
	if i.since == 0 {
		return 0
	}
	return time.Duration(backlog.Now() - i.since)
}

// usedUp reports whether a callee has had the declared timeout. A tenth of it is left for the way there.
func usedUp(timeout, had time.Duration) bool { return timeout > 0 && had >= timeout-timeout/10 }

// recordInterrupt records that a call has timed out at the callee, or that its caller has given it up. told reports that
// the callee gets INTERRUPT. With spec.queue, watchPlace records the call's further failures.
func (cl *calleeSide) recordInterrupt(id wamp.ID, inv *invocation, i *cluster.Interruption, told bool) {
	reg := inv.registration
	if !reg.watched {
		return
	}
	timeout := cl.dealer.realm.DeclaredTimeout(reg.id)
	if timeout <= 0 {
		return
	}
	timedOut := i.Reason == wamp.ErrTimeout
	failed := timedOut && reg.timeoutIsFailure(inv, timeout)
	for range cl.countUnanswered(inv, timeout, failed) {
		cl.recordFailure(reg, inv.period)
	}
	if timedOut && !told && reg.capacity() > 0 && !reg.keepsPlaces() {
		cl.watchOverdue(id, timeout)
	}
}

// timeoutIsFailure reports whether a call that has timed out is a failure by itself. Neither the wait before it arrived
// nor a shorter timeout of its caller counts against the callee.
func (r *registration) timeoutIsFailure(inv *invocation, timeout time.Duration) bool {
	had := inv.age()
	if inv.streamed {
		had = min(had, time.Duration(backlog.Now()-r.answeredAt))
	}
	if r.failing && r.capacity() > 0 {
		// Behind a callee that hangs, calls wait and arrive with little time left. That time adds up.
		r.silence += had / time.Duration(r.capacity())
	}
	if !usedUp(timeout, max(had, r.silence)) {
		return false
	}
	r.failing = true
	r.silence = 0
	return true
}

// watchOverdue records a failure for each further timeout in which calls that have timed out take all
// of the callee's concurrency. It gets no other call that it could fail.
func (cl *calleeSide) watchOverdue(id wamp.ID, timeout time.Duration) {
	time.AfterFunc(timeout, func() {
		cl.mu.Lock()
		defer cl.mu.Unlock()
		inv := cl.invocations.Get(id)
		if inv == nil {
			return
		}
		reg := inv.registration
		if reg.isFullOfOverdue() {
			cl.recordFailure(reg, reg.health.Period())
		}
		cl.watchOverdue(id, timeout)
	})
}

func (cl *calleeSide) recordFailure(reg *registration, period uint32) {
	cl.dealer.realm.CallFailed(reg.ensureHealth(), period, reg.id, cl.session.ID)
}

// ensureHealth returns the health of a registration, and creates it at the first failure.
func (r *registration) ensureHealth() *cluster.CalleeHealth {
	if r.health == nil {
		r.health = &cluster.CalleeHealth{}
	}
	return r.health
}
