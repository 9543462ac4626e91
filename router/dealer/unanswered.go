package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// Callers may give up before the declared timeout, so that no call of a hung callee ever reaches it. Therefore the times
// for which a registration had such calls add up, until it answers one. Once the sum reaches the timeout, each of
// those calls is a failure. Calls that overlap count their common time once, and time without a call does not count.
// The methods here are called with Client.mu held.

// minPatience is how long a callee must have had a call for it to count. A healthy callee may be too slow for
// a caller that gives up sooner.
const minPatience = 3 * time.Second

// unansweredCalls are the calls that were given up since the last answer of a registration.
type unansweredCalls struct {
	period uint32 // see cluster.CalleeHealth
	// pending is how many of them are not yet recorded as failures.
	pending int
	// total is the time for which the callee had at least one of them, and until is the end of that time.
	total time.Duration
	until backlog.Moment
}

func (r *registration) noteAnswer() {
	r.unanswered = nil
	r.answeredAt = backlog.Now()
}

// silentFor returns for how long the callee has had an invocation without answering any.
func (r *registration) silentFor(inv *invocation, now backlog.Moment) time.Duration {
	return min(inv.age(), time.Duration(now-r.answeredAt))
}

// countUnanswered adds an invocation that has ended without an answer, and returns how many failures are to be recorded now.
// failed reports that the invocation is a failure by itself.
func (r *registration) countUnanswered(inv *invocation, timeout time.Duration, failed bool) (failures int) {
	if failed {
		failures = 1
	}
	now := backlog.Now()
	silent := r.silentFor(inv, now)
	if silent < minPatience || inv.streamed || inv.killed || inv.period != r.health.Period() {
		return failures
	}
	if r.unanswered == nil || r.unanswered.period != inv.period {
		r.unanswered = &unansweredCalls{period: inv.period}
	}
	u := r.unanswered
	u.total += min(silent, time.Duration(now-u.until))
	u.until = now
	if !failed {
		u.pending++
	}
	if u.total >= timeout {
		failures += u.pending
		u.pending = 0
	}
	return failures
}
