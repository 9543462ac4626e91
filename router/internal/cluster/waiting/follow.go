package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// With the policies single, first and last, all calls of a sub-queue wait for the same callee. Calls that wait at a
// concurrency limit are not ordered with calls of other procedures, so none of their state depends on which callee that is.
// Their sub-queues therefore move to a new active callee as a whole, also through the pause of a handover, without any work
// per call.

// canMoveInBulk reports whether the calls that wait for the callee t can move to a new active callee, or change their reason
// for waiting, in bulk and without being routed again.
func (q *Queue) canMoveInBulk(t *blockedCallee) bool {
	return !q.callees.Open() && !q.callees.AllDrained() && (t.reason == Limit || t.reason == Paused && t.atLimitBeforePause)
}

// bulkMovePending reports whether the callee t has left the registry, and the queue's next refresh will move its waiting
// calls to the new active callee in bulk. Until then, a report from t's router that t is gone must be ignored, since it
// would make the queue route each call separately.
func (q *Queue) bulkMovePending(t *blockedCallee) bool {
	return q.canMoveInBulk(t) && q.procedure.Callees().FindAt(t.callee.Member, t.callee.Stamp) == nil
}

// mayBypassPause reports whether some calls may be delivered to callee although it is paused, so that each call has to be
// checked.
func (q *Queue) mayBypassPause(callee *registry.Entry) bool {
	return q.m.router.HasOutgoingCalls(callee) || q.m.router.TakesCallbacks(q.callees, callee)
}

// moveToActiveCallee moves waiting calls in bulk to the callee that is active now. It runs before refreshBlocked, which would
// route the calls of a departed callee one by one.
func (q *Queue) moveToActiveCallee() {
	if q.callees.Open() {
		return
	}
	for _, t := range slices.Clone(q.blocked) {
		if !q.canMoveInBulk(t) {
			continue
		}
		var previous *blockedCallee
		for _, l := range slices.Clone(t.subQueues) {
			to := q.moveSubQueue(l, t, previous)
			if to == nil {
				q.reroute(l)
			} else {
				previous = to
			}
		}
	}
}

// moveSubQueue moves the sub-queue l from its present callee (from) to the callee that now gets its calls, and returns the
// destination. It returns nil if the calls have to be routed separately instead. previous is the destination of the last
// sub-queue that was moved, or nil.
func (q *Queue) moveSubQueue(l *subQueue, from, previous *blockedCallee) *blockedCallee {
	callee := l.first().Request.SoleCallee(q.callees)
	if callee == nil {
		return nil
	}
	why := Limit
	if q.m.router.Paused(q.procedure, q.callees, callee) {
		why = Paused
	}
	if why == Paused && q.mayBypassPause(callee) {
		return nil
	}
	to := q.byStamp[callee.Stamp]
	// Do not merge with sub-queues that already wait for the destination. They may have the same Class, and a callee has
	// only one sub-queue per Class. Their calls may also be ordered across procedures because of to.reason, which would be
	// overwritten. Neither problem arises with sub-queues that came from the same callee.
	if to != nil && to != from && to != previous && (to.reason == Gone || len(to.subQueues) > 0) {
		return nil
	}
	to = q.block(callee, why)
	if to != from {
		l.moveTo(&to.subQueues)
		q.assignSubQueue(l, to)
		q.schedule(to)
	}
	if to.reason != why {
		q.noteReason(to, why)
		q.schedule(to)
	}
	to.atLimitBeforePause = why == Paused
	return to
}
