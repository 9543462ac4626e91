package calls

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// While a call is queued, its *routing acts as the waiting.Request. These methods are called with realmQueues.mu held. The
// methods of waiting.Selector are in choose.go.
var _ waiting.Request = (*routing)(nil)

// queue returns the queue that the call is in, or nil.
func (r *routing) queue() *waiting.Queue {
	if r.state != stateQueued {
		return nil
	}
	return r.wait.Queue()
}

// refreshSilent updates which callees a call that has waited takes for silent. Any other call has just read them.
func (r *routing) refreshSilent() {
	if r.wait != nil {
		r.skip.Silent = r.wait.queues.x.table.Silent.Load()
	}
}

// Send makes one attempt to send the queued call. creditFrom is the callee that has reserved capacity for it, or nil. It
// implements waiting.Request.
func (r *routing) Send(creditFrom *registry.Entry) waiting.SendResult {
	queues := r.wait.queues
	if !r.caller.Open() || r.mayExceedBudget && queues.x.refuseForbidden(r) {
		return waiting.SendResult{}
	}
	r.skip = registry.Skip{Random: queues.x.Random, Tried: r.skip.Tried, Key: r.skip.Key}
	r.refreshSilent()
	r.writeBatch = queues.writeBatch
	r.creditFrom = creditFrom
	r.credited = creditFrom != nil
	r.calleeUnknown = false
	if r.timeout > 0 {
		r.timeout = cmp.Or(r.caller.TimeoutLeft(), r.timeout)
	}
	verdict := queues.x.trySend(r)
	if verdict.Reason == 0 && r.wait.cancelNumber != 0 {
		r.caller.RecordWait(r.uri, r.details, r.wait.Since)
	} else if verdict.Reason != 0 && r.ownsContent {
		r.shareCopy()
	}
	return verdict
}

// SendToOwnSession delivers a call that a session makes to itself, even while new calls are paused so that the session can
// finish its open calls for a handover. own is true if callee is the caller, and sent if it got the call. It implements
// waiting.Request.
func (r *routing) SendToOwnSession(callee *registry.Entry) (own, sent bool) {
	x := r.wait.queues.x
	q := r.queue()
	if !r.caller.IsFromSession(callee.Session) {
		return false, false
	}
	if !r.wait.queues.TakesOwnCalls(q.Procedure(), q.Callees(), callee) {
		// The pause can end at any moment, so the queue must hold back the session's later calls.
		return true, false
	}
	return true, x.deliverTo(CalleeOf(callee), q.Procedure(), callee.Stamp, r, r.caller) == 0
}

// CallerHasInvocation reports whether the caller has an open invocation, which may have caused this call. It implements waiting.Request.
func (r *routing) CallerHasInvocation() bool {
	return r.caller.MayBeNested()
}

// MaxHoldTime returns how long the call may wait while its procedure has no callee. It implements waiting.Request.
func (r *routing) MaxHoldTime() time.Duration { return r.wait.queues.x.holdTime(r) }

// GiveUp fails the call because no callee became reachable in time. It implements waiting.Request.
func (r *routing) GiveUp() {
	r.writeBatch = r.wait.queues.writeBatch
	r.wait.queues.x.failTimeout(r)
}

// Dequeued frees the state and memory of a call that has left its queue. It implements waiting.Request.
func (r *routing) Dequeued() {
	s := r.wait
	if s.cancelNumber != 0 {
		s.queues.x.queued.byNumber.Delete(s.cancelNumber)
		s.cancelNumber = 0
	}
	if s.dequeued != nil {
		close(s.dequeued)
		s.dequeued = nil
	}
	r.state = stateRouted
	r.freeMemory()
}

// holdTime returns how long a call may wait while its procedure has no callee.
func (rt *Router) holdTime(r *routing) time.Duration {
	hold := rt.table.CallLimits.Load().Hold(r.realm, r.uri)
	if r.lostAttempts > 0 {
		hold = max(hold, waiting.RouteWait)
	}
	return hold
}

// mayHold reports whether r may still wait for a callee to register. If r has been queued before, its realm's queues must be
// locked.
func (rt *Router) mayHold(r *routing) bool {
	if r.wait == nil {
		return rt.holdTime(r) > 0
	}
	return rt.holdTime(r) > r.wait.HoldUsed()
}
