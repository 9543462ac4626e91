package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

const (
	// minPause and maxPause bound a pause that is not the last. Waiting calls fail after 10 s with the default timeout of the
	// packages, and have yet to be executed then.
	minPause = 3 * time.Second
	maxPause = 8 * time.Second
	// pauseLead is how long before the expected end of the oldest call a pause begins.
	pauseLead = time.Second
	// pauseRest is the least time between two pauses, in which the calls that have waited are served.
	pauseRest = time.Second
	// minGap is how long no long call must have been open before a failback. A call that follows another at once needs a
	// moment to count as long.
	minGap = 2 * contract.LongCallAge
	// minFailbackRest and maxFailbackRest bound the time after a failed pause in which a failback relies on no estimate.
	minFailbackRest = 3 * maxPause
	maxFailbackRest = 10 * time.Minute
	// maxFailedPauses is how many pauses are given up before the last. A handover that is in a hurry gives up one.
	maxFailedPauses = 2
	// gaplessCalls is how many calls of one procedure, each older than minPause, show that its calls leave no gap. Two also
	// overlap by chance.
	gaplessCalls = 3
)

// urgency is how much a handover may cost the callers.
type urgency uint8

const (
	// optional is a failback.
	optional urgency = iota
	necessary
	// hurried is the handover of a session that is leaving, or a switchover with force.
	hurried
)

// runOut decides when the handovers away from a session may pause its calls.
type runOut struct {
	elections map[Key]struct{}
	since     time.Time
	// handle and realm are those of the session.
	handle registry.CalleeHandle
	realm  string
	// finishWithin and urgency are the largest of the elections.
	finishWithin time.Duration
	urgency      urgency

	// pause is the limit of the next or the present pause. It is 0 while long calls are in the way.
	pause time.Duration
	// begun reports that a holder has acted on pause, which then stays until it is given up.
	begun    bool
	failures int
	// No pause begins before retryAt, and none that relies on the expected end of a call before estimateAt.
	retryAt, estimateAt time.Time
	failbackRest        time.Duration

	// oldest is the oldest call that was awaited at the last tick. took is the age at which the one before it ended, and
	// longest the largest such age. Both are 0 until a call has ended.
	oldest        contract.LongCall
	took, longest time.Duration
	// busyAt is the last tick at which a call was awaited.
	busyAt time.Time
	logged bool
}

// setUrgency sets the urgency. The pauses of a failback do not count for other handovers, nor theirs for a failback.
func (r *runOut) setUrgency(u urgency) {
	if (u == optional) != (r.urgency == optional) {
		r.failures = 0
		r.estimateAt = time.Time{}
	}
	r.urgency = u
}

// isLast reports whether the next pause lasts until the open calls have ended.
func (r *runOut) isLast() bool {
	return r.failures >= maxFailedPauses || (r.urgency == hurried && r.failures > 0)
}

// giveUp notes that a pause has taken too long.
func (r *runOut) giveUp(now time.Time) {
	r.pause = 0
	r.begun = false
	r.retryAt = now.Add(pauseRest)
	if r.urgency != optional {
		r.failures++
		return
	}
	r.failbackRest = min(max(2*r.failbackRest, minFailbackRest), maxFailbackRest)
	r.estimateAt = now.Add(r.failbackRest)
}

// openCalls sums up the long calls of one procedure that a run-out waits for. It is the zero value if there is none.
type openCalls struct {
	first     contract.LongCall
	newestAge time.Duration
	// lasting counts those that are older than minPause, without streams. renewed reports that one of them began in the run-out.
	lasting int
	renewed bool
}

// add adds a call. waited is the age of the run-out.
func (o *openCalls) add(call contract.LongCall, waited time.Duration) {
	if o.first.ID == 0 || call.Age < o.newestAge {
		o.newestAge = call.Age
	}
	if o.first.ID == 0 || call.ID < o.first.ID {
		o.first = call
	}
	if call.Age >= minPause && !call.Stream {
		o.lasting++
		o.renewed = o.renewed || call.Age < waited
	}
}

// plan sets pause, given the calls of the procedure with the oldest call that has to end.
func (r *runOut) plan(now time.Time, open openCalls) {
	oldest := open.first
	if r.oldest.ID != 0 && oldest.ID != r.oldest.ID {
		r.took = r.oldest.Age
		r.longest = max(r.longest, r.took)
	}
	r.oldest = oldest
	if oldest.ID != 0 {
		r.busyAt = now
	}
	switch {
	case r.urgency == hurried && open.lasting >= gaplessCalls && open.renewed:
		r.failures = maxFailedPauses
		r.pause = maxPause
	case r.begun:
	case now.Before(r.retryAt):
		r.pause = 0
	case oldest.ID == 0 && r.urgency == optional && now.Sub(r.busyAt) < minGap:
		r.pause = 0
	case oldest.ID == 0:
		r.pause = minPause
	case oldest.Age >= now.Sub(r.since): // nothing is known about the calls from before the run-out
		r.pause = 0
	case now.Before(r.estimateAt):
		r.pause = 0
	default:
		r.planEnd(now, open)
	}
}

// planEnd sets pause if the oldest call is about to end, judging by what earlier calls took.
func (r *runOut) planEnd(now time.Time, open openCalls) {
	lead := pauseLead
	if r.urgency == hurried { // each call that is accepted meanwhile delays the end
		lead = maxPause - pauseLead
	}
	r.pause = 0
	for _, took := range []time.Duration{r.longest, r.took} {
		remaining := took - open.first.Age
		if took == 0 || remaining > lead || remaining < -pauseLead {
			continue
		}
		r.pause = min(max(2*took, minPause), maxPause)
		if !r.isLast() && took-open.newestAge > maxPause {
			r.skipPause(now)
		}
		return
	}
}

// skipPause handles a planned pause that the open calls would outlast. A failback drops the pause. A necessary handover
// counts the pause as failed, and waits maxPause for a gap. A hurried handover makes the pause its last one.
func (r *runOut) skipPause(now time.Time) {
	switch r.urgency {
	case optional:
		r.pause = 0
	case hurried:
		r.failures++
	case necessary:
		r.failures++
		r.pause = 0
		r.estimateAt = now.Add(maxPause)
	}
}
