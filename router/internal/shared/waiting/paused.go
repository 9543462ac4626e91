package waiting

import "time"

// A callee is paused until its invocations have ended, and these may depend on calls that wait for that
// same callee. Such calls pass the pause, or it would never end.

// retries is the state of a queue for calls that may pass a pause, and could not.
type retries struct {
	// retryAt is when all calls are routed again, in their order. It is zero if no call has to be tried again.
	retryAt time.Time
	// stopped has the callers with such a call. Until retryAt none of their calls passes the pause of that callee, since it
	// could overtake the one that waits. It is empty if retryAt is zero.
	stopped map[passage]bool
}

// passage is a caller, and the stamp of a paused callee.
type passage struct {
	caller *Caller
	callee uint64
}

// passPause delivers a call whose caller is itself the paused callee that it waits for. only is the ticket
// of the one callee that it waits for, or nil.
func (q *Queue) passPause(c *Call, only *ticket) (sent bool) {
	for _, t := range q.paused {
		if only != t && (only != nil || !q.mayTake(c, t)) {
			continue
		}
		way := passage{c.Caller, t.callee.Stamp}
		if q.stopped[way] {
			continue
		}
		own, sent := c.Request.SendToOwnSession(t.callee)
		if sent {
			q.m.Remove(c)
			return true
		}
		if own {
			q.retryLater(way)
		}
	}
	return false
}

// passCallback sends a call to the finishing callee that it waits for, if that callee may have caused it.
func (q *Queue) passCallback(c *Call, t *ticket) (sent bool) {
	if t == nil || !q.m.router.TakesCallbacks(q.callees, t.callee) {
		return false
	}
	way := passage{c.Caller, t.callee.Stamp}
	if q.stopped[way] {
		return false
	}
	rested := q.m.now.Sub(c.Since) >= time.Duration(c.returns)*PollInterval // a full callee returns it
	if rested && c.Request.Serving() && c.Request.Send(t.callee).Reason == 0 {
		q.m.Remove(c)
		return true
	}
	q.retryLater(way)
	return false
}

// retryLater stops a passage, and makes the queue route its calls again after a while, since a paused callee gives
// no credit.
func (q *Queue) retryLater(way passage) {
	if q.retryAt.IsZero() {
		q.stopped = map[passage]bool{}
		q.retryAt = q.m.now.Add(PollInterval)
		q.wakeWithin(PollInterval)
	}
	q.stopped[way] = true
}

// retryPaused routes the calls again when the time of retryLater has come.
func (q *Queue) retryPaused() {
	if !q.retryAt.IsZero() && !q.m.now.Before(q.retryAt) {
		q.retries = retries{}
		q.invalidate()
	}
}
