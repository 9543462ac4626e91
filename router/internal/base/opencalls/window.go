package opencalls

import (
	"math"
	"math/bits"
	"time"
)

const (
	initialLimit = 16
	maxLimit     = 1 << 16
	// maxGrowth is the factor by which one round of answers raises the limit at most.
	maxGrowth = 2
	// horizon is the time within which the procedure should answer the whole backlog. A call may take 5 s.
	horizon = 2 * time.Second
	// late is the time from which on an answer has come near the timeout.
	late = 3 * time.Second
	// timedOutAfter is how long a call without an answer must have been open to count as timed out.
	timedOutAfter = 3 * time.Second
	// firstProbeAfter is the shortest time without a measurement before a probe, and probeEvery that between two probes.
	firstProbeAfter = 500 * time.Millisecond
	probeEvery      = 125 * time.Millisecond
)

// window computes the limit of a backlog from the answers.
//
// The position of a call is the length of the backlog when the call was made, including itself. Its answer shows that
// the procedure begins that many calls in the time that the answer took, so the limit moves to as many calls as it
// begins within the horizon. That rule alone would hold back a procedure that is slow without having a queue. A queue
// shows in times that grow with the position, so the limit also doubles as long as they do not.
type window struct {
	// limit is between 1 and maxLimit.
	limit float64
	// confirmed is when an answer last justified half of the limit.
	confirmed time.Time
	// lastLate is when an answer last came late and showed a queue.
	lastLate time.Time
	// overloaded is when a call last timed out in a queue. For forgetAfter from then on, late answers lower the limit and
	// prolong that time, and beyond half of ceiling the limit grows by only one a round. An answer that overtakes many
	// calls still raises it at once. ceiling is the backlog that the procedure could just answer in time.
	overloaded time.Time
	ceiling    float64
	// latest has the time of the last answer for each bit length of a position, or 0.
	latest [bits.UintSize + 1]time.Duration
	// afterTimeout is set from a timeout to the next answer. That answer may have waited for calls that have timed out.
	afterTimeout bool
	// pace is the time of the last answer, divided by its position.
	pace time.Duration
}

// measurement is the answer to a call of the backlog.
type measurement struct {
	position int
	// overtaken is the number of earlier calls that were still in the backlog.
	overtaken int
	took      time.Duration
}

// size returns how many calls the backlog may have.
func (w *window) size() int { return int(math.Round(w.limit)) }

// measure changes the limit for an answer.
func (w *window) measure(m measurement, now time.Time) {
	queued := w.showsQueue(m)
	growth := min(maxGrowth, float64(horizon)/float64(max(m.took, 1)))
	if !queued && !w.afterTimeout && (!w.isOverloaded(now) || w.limit < w.ceiling/2) {
		growth = maxGrowth
	}
	justified := min(growth*float64(m.position), maxLimit)
	if w.isOverloaded(now) && w.limit >= w.ceiling/2 && m.overtaken < initialLimit {
		growth = min(growth, 1+1/w.limit)
	}
	// An answer stands for itself and the calls that it has overtaken, so the whole growth takes a whole round.
	raised := w.limit + (growth-1)*float64(1+m.overtaken)
	w.limit = max(w.limit, min(raised, justified))
	if 2*justified >= w.limit {
		w.confirmed = now
	}
	if queued && m.took > late {
		w.lastLate = now
		if w.isOverloaded(now) {
			w.overloaded = now
			w.limit = max(w.limit-1, 1)
		}
	}
	if !w.afterTimeout {
		w.latest[bits.Len(uint(m.position))] = m.took
	}
	w.afterTimeout = false
	w.pace = m.took / time.Duration(m.position)
}

func (w *window) isOverloaded(now time.Time) bool { return now.Sub(w.overloaded) <= forgetAfter }

// showsQueue reports whether answers get slower as the backlog grows. It compares an answer with the latest one whose
// call met a backlog about a quarter as long, or else the next shorter backlog.
func (w *window) showsQueue(m measurement) bool {
	if m.position == 1 {
		return false
	}
	for length := max(bits.Len(uint(m.position))-2, 1); length > 0; length-- {
		if earlier := w.latest[length]; earlier > 0 {
			return m.took > earlier+earlier/8
		}
	}
	return false
}

// timedOut lowers the limit for a call that got no answer.
//
// Late answers alone may be slow refusals, and timeouts alone may be calls that hang. Both together are an overload, and
// the limit falls to what the procedure begins within the horizon. Otherwise a call of the backlog halves the limit
// under which it was made, since the procedure may have stalled.
func (w *window) timedOut(limitAtBegin int, inBacklog bool, now time.Time) {
	if now.Sub(w.lastLate) <= horizon && w.pace > 0 {
		w.overloaded = now
		w.ceiling = float64(late) / float64(w.pace)
		w.limit = max(min(w.limit, float64(horizon)/float64(w.pace)), 1)
	}
	if inBacklog {
		w.limit = max(min(w.limit, float64(limitAtBegin)/2), 1)
		w.afterTimeout = true
	}
}

// expire drops a high limit that has not been needed for a while, because the next burst may meet fewer callees.
func (w *window) expire(now time.Time) {
	if w.limit > initialLimit && now.Sub(w.confirmed) > forgetAfter {
		*w = window{limit: initialLimit}
	}
}

// probePauses returns the time from the last measurement to the first probe, and that between probes. Probes come at
// no more than half the rate at which the procedure is known to begin calls.
func (w *window) probePauses(now time.Time) (first, next time.Duration) {
	first = firstProbeAfter
	if w.isOverloaded(now) { // the answers of a few slow workers come in batches
		first = late
	}
	return max(first, 2*w.pace), max(probeEvery, 2*w.pace)
}
