package waiting

import "time"

// During a handover, a callee is paused: it gets no new calls until its open invocations have ended. But those invocations
// may have made calls that are queued for the same callee. Such calls are delivered despite the pause, to avoid a deadlock.

// retries schedules another attempt for calls that may be delivered to a paused callee, but could not be sent.
type retries struct {
	// retryAt is when the queue routes all its calls again, in order, to retry a failed delivery to a paused callee. It is
	// zero if no retry is pending.
	retryAt time.Time
	// heldBack holds each pair of caller and paused callee for which a call was exempt from the pause, but could not be
	// sent. Until the retry, no other call between them is delivered, since it could overtake that call. It is empty if
	// retryAt is zero.
	heldBack map[pausedCallKey]bool
}

// pausedCallKey identifies the calls of one caller to one paused callee. callee is the unique ID of the registration.
type pausedCallKey struct {
	caller *Caller
	callee uint64
}

// trySendToPausedCaller handles a session that calls its own procedure while a handover has paused it as a callee. If c is
// such a call, it tries to deliver c to that session, and reports whether it did. The parameter only is the single callee
// that c waits for, or nil if any callee will do.
func (q *Queue) trySendToPausedCaller(c *Call, only *blockedCallee) (sent bool) {
	for _, t := range q.paused {
		if only != t && (only != nil || !q.isEligible(c, t)) {
			continue
		}
		key := pausedCallKey{c.Caller, t.callee.Stamp}
		if q.heldBack[key] {
			continue
		}
		own, sent := c.Request.SendToOwnSession(t.callee)
		if sent {
			q.m.Remove(c)
			return true
		}
		if own {
			q.retryLater(key)
		}
	}
	return false
}

// trySendAsCallback sends c to the callee t, which is finishing its open calls, if one of those calls may have caused c. It
// reports whether c was sent.
func (q *Queue) trySendAsCallback(c *Call, t *blockedCallee) (sent bool) {
	if t == nil || !q.m.router.TakesCallbacks(q.callees, t.callee) {
		return false
	}
	key := pausedCallKey{c.Caller, t.callee.Stamp}
	if q.heldBack[key] {
		return false
	}
	backoffOver := q.m.now.Sub(c.Since) >= time.Duration(c.refusalCount)*PollInterval // each refusal by a full callee adds a delay
	if backoffOver && c.Request.CallerHasInvocation() && c.Request.Send(t.callee).Reason == 0 {
		q.m.Remove(c)
		return true
	}
	q.retryLater(key)
	return false
}

// retryLater holds back one caller's calls to one paused callee, and schedules the queue's calls to be routed again within
// PollInterval. Polling is needed because a paused callee's router does not announce free capacity.
func (q *Queue) retryLater(key pausedCallKey) {
	if q.retryAt.IsZero() {
		q.heldBack = map[pausedCallKey]bool{}
		q.retryAt = q.m.now.Add(PollInterval)
		q.wakeWithin(PollInterval)
	}
	q.heldBack[key] = true
}

// retryPaused routes all calls again once it is time to retry a failed delivery to a paused callee.
func (q *Queue) retryPaused() {
	if q.retryAt.IsZero() || q.m.now.Before(q.retryAt) {
		return
	}
	if q.retryWouldFail() {
		q.retryAt = q.m.now.Add(PollInterval)
		q.wakeWithin(PollInterval)
		return
	}
	q.retries = retries{}
	q.invalidate()
}

// retryWouldFail reports whether all callees in heldBack still accept no call, not even from their own sessions. That can
// last for a whole handover, during which each retry would route all calls in vain.
func (q *Queue) retryWouldFail() bool {
	for key := range q.heldBack {
		t := q.byStamp[key.callee]
		if t == nil || q.m.router.TakesOwnCalls(q.procedure, q.callees, t.callee) {
			return false
		}
	}
	return true
}
