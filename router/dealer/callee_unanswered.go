package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// Callers may give up before the declared timeout, so that no call of a hung callee ever reaches it. Therefore the times
// for which a registration had such calls add up, until its session answers any call. Once the sum reaches the timeout,
// each of those calls is a failure. Calls that overlap count their common time once, and time without a call does not count.
// Nor does a call whose handler seems to wait for a call of its own: the outage of one service must not eject its callers.
// The methods here are called with connection.mu held.

// minPatience is how long a callee must have had a call for it to count. A healthy callee may be too slow for
// a caller that gives up sooner.
const minPatience = 3 * time.Second

// unansweredCalls are the calls that were given up since the last answer of a session.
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

// lastAnswer returns when the session last answered a call of any watched registration.
func (cl *calleeSide) lastAnswer() (at backlog.Moment) {
	for _, r := range cl.registrations {
		at = max(at, r.answeredAt)
	}
	return at
}

// countUnanswered adds an invocation that has ended without an answer, and returns how many failures are to be recorded now.
// failed reports that the invocation is a failure by itself.
func (cl *calleeSide) countUnanswered(inv *invocation, timeout time.Duration, failed bool) (failures int) {
	if failed {
		failures = 1
	}
	r := inv.registration
	if inv.age() < minPatience || inv.streamed || inv.killed || inv.period != r.health.Period() {
		return failures
	}
	now := backlog.Now()
	answeredAt := cl.lastAnswer()
	silent := min(inv.age(), time.Duration(now-answeredAt))
	if silent < minPatience || cl.whole.awaitsNestedCall(inv, now) {
		return failures
	}
	if r.unanswered == nil || r.unanswered.period != inv.period || r.unanswered.until < answeredAt {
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
