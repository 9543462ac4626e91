package waiting

import "time"

// A callee is paused until its invocations have ended, and these may depend on calls that wait for that
// same callee. Such calls pass the pause, or it would never end.

// passPause delivers a call whose caller is itself the paused callee that it waits for. only is the ticket
// of the one callee that it waits for, or nil.
func (q *Queue) passPause(c *Call, only *ticket) (sent bool) {
	for _, t := range q.paused {
		if only != t && (only != nil || !q.mayTake(c, t)) {
			continue
		}
		own, sent := c.Request.SendToOwnSession(t.callee)
		if sent {
			q.m.Remove(c)
			return true
		}
		if own {
			q.retryLater()
		}
	}
	return false
}

// passCallback sends a call to the finishing callee that it waits for, if that callee may have caused it.
func (q *Queue) passCallback(c *Call, t *ticket) (sent bool) {
	if t == nil || !q.m.router.TakesCallbacks(q.callees, t.callee) {
		return false
	}
	first := t.callbacks[c.Caller]
	if first != nil && first.queue != nil && compare(first, c) < 0 {
		return false
	}
	rested := q.m.now.Sub(c.Since) >= time.Duration(c.returns)*PollInterval // a full callee returns it
	if rested && c.Request.Serving() && c.Request.Send(t.callee).Reason == 0 {
		q.m.Remove(c)
		return true
	}
	if t.callbacks == nil {
		t.callbacks = map[*Caller]*Call{}
	}
	t.callbacks[c.Caller] = c
	q.retryLater()
	return false
}

// retryLater makes the queue route its calls again after a while, since a paused callee gives no credit.
func (q *Queue) retryLater() {
	if q.retryAt.IsZero() {
		q.retryAt = q.m.now.Add(PollInterval)
		q.wakeWithin(PollInterval)
	}
}

// retryPaused routes the calls again when the time of retryLater has come.
func (q *Queue) retryPaused() {
	if !q.retryAt.IsZero() && !q.m.now.Before(q.retryAt) {
		q.retryAt = time.Time{}
		q.invalidate()
	}
}
