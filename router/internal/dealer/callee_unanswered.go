package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// Callers may give up before the declared timeout, so that outlier detection would never see a hung callee time out.
// Therefore the time that such calls have spent at a registration is added up, until its session answers any call. Once the
// sum reaches the timeout, each of those calls counts as a failure. Time in which calls overlap counts once, and time
// without a call does not count.
//
// A call is ignored if its handler seems to wait for a nested call: the outage of one service must not eject the services
// that call it. The methods in this file are called with connection.mu held.

// minUnansweredAge is the minimum time that a call must have spent at its callee when the caller stops waiting, for outlier
// detection to count it against the callee. Even a healthy callee may be too slow for a less patient caller.
const minUnansweredAge = 3 * time.Second

// unansweredCalls tracks the calls of a registration that callers have given up since the callee's last answer.
type unansweredCalls struct {
	// ejectionsAtDelivery is how often outlier detection had ejected and readmitted the callee when the calls were
	// delivered.
	ejectionsAtDelivery uint32
	// pending is the number of unanswered calls that are not yet recorded as failures.
	pending int
	// total is the time during which at least one unanswered call was open, and lastEndedAt is when the last of these calls
	// ended.
	total       time.Duration
	lastEndedAt backlog.Moment
}

func (r *registration) noteAnswer() {
	r.unanswered = nil
	r.answeredAt = backlog.Now()
}

// lastAnswer returns when the session last answered a call of any registration with outlier detection.
func (cl *calleeSide) lastAnswer() (at backlog.Moment) {
	for _, r := range cl.registrations {
		at = max(at, r.answeredAt)
	}
	return at
}

// countUnanswered records an invocation that has ended without an answer, and returns how many failures to report to outlier
// detection now. failed is true if inv alone already counts as a failure.
func (cl *calleeSide) countUnanswered(inv *invocation, timeout time.Duration, failed bool) (failures int) {
	if failed {
		failures = 1
	}
	r := inv.registration
	if inv.age() < minUnansweredAge || inv.streamed || inv.killed || inv.ejectionsAtDelivery != r.health.Period() {
		return failures
	}
	now := backlog.Now()
	answeredAt := cl.lastAnswer()
	silent := min(inv.age(), time.Duration(now-answeredAt))
	if silent < minUnansweredAge || cl.parent.awaitsNestedCall(inv, now) {
		return failures
	}
	if r.unanswered == nil || r.unanswered.ejectionsAtDelivery != inv.ejectionsAtDelivery || r.unanswered.lastEndedAt < answeredAt {
		r.unanswered = &unansweredCalls{ejectionsAtDelivery: inv.ejectionsAtDelivery}
	}
	u := r.unanswered
	u.total += min(silent, time.Duration(now-u.lastEndedAt))
	u.lastEndedAt = now
	if !failed {
		u.pending++
	}
	if u.total >= timeout {
		failures += u.pending
		u.pending = 0
	}
	return failures
}
