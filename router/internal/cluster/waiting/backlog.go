package waiting

import (
	"slices"
	"time"
)

// CallsWaitingAtLimit returns the number of calls whose callees are at their concurrency limit, and when the oldest of these calls began
// to wait. It visits every full callee, so use it for reports, not once per call.
func (q *Queue) CallsWaitingAtLimit() (calls int, since time.Time) {
	if !slices.ContainsFunc(q.blocked, (*blockedCallee).atLimit) {
		return 0, time.Time{}
	}
	add := func(lanes subQueueSet) {
		for _, l := range lanes {
			if calls == 0 || l.first().Since.Before(since) {
				since = l.first().Since
			}
			calls += len(l.calls)
		}
	}
	add(q.awaitingAnyCallee)
	for _, t := range q.blocked {
		if t.atLimit() {
			add(t.subQueues)
		}
	}
	return calls, since
}
