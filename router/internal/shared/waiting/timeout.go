package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
)

// With spec.queue, a call is refused when it has waited too long at a concurrency limit. No other wait counts. Whole
// lanes change what they wait for without a visit to their calls, as in the pause of a handover. So each lane has a
// stopwatch that runs while its callees are at their limit, and each call has the reading at which it is refused.
//
// The reason in a ticket may be a guess, and no call should be refused while a callee is idle. So such a ticket asks
// the arbiter for the callee's Occupancy, and refusals wait for the answer.

// answerWait is how long a refusal is postponed while a callee may have room. An arbiter of 0.7.0 never reports an
// Occupancy, so there the reason of the ticket decides after this time.
const answerWait = 250 * time.Millisecond

// Occupancy is whether a callee's concurrency is what calls wait for. The zero value is that of a ticket that does not
// ask, and of a credit that does not answer. The values are part of the protocol.
type Occupancy uint8

const (
	// Unconfirmed is a callee that may have room.
	Unconfirmed Occupancy = 1
	// Occupied is a callee whose places are all taken or reserved.
	Occupied Occupancy = 2
	// NotLimited is a callee that has no limit, or takes no calls for another reason.
	NotLimited Occupancy = 3
)

// limitedWait is the time that one call may spend at a concurrency limit.
type limitedWait struct {
	call *Call
	// allowed is the total, and used the part that the call has spent in earlier lanes.
	allowed, used time.Duration
	// watch is nil unless the call is in watch.waits, at index. It is refused at the reading ends.
	watch *stopwatch
	ends  time.Duration
	index int
}

func (w *limitedWait) position() *int { return &w.index }

func (w *limitedWait) before(other *limitedWait) bool {
	return w.ends < other.ends || w.ends == other.ends && w.call.Position < other.call.Position
}

// stopwatch measures the time that a lane spends at a concurrency limit.
type stopwatch struct {
	waits indexedHeap[*limitedWait]
	// elapsed is the reading at started, which is zero while the watch is stopped.
	elapsed time.Duration
	started time.Time
	// deadline is when the first of waits is refused. It and index are valid while the watch is in timeouts.running.
	deadline time.Time
	index    int
}

func (s *stopwatch) position() *int               { return &s.index }
func (s *stopwatch) before(other *stopwatch) bool { return s.deadline.Before(other.deadline) }

func (s *stopwatch) read(now time.Time) time.Duration {
	if s.started.IsZero() {
		return s.elapsed
	}
	return s.elapsed + now.Sub(s.started)
}

// limitCounts counts the tickets whose callees seem to be at their limit, and those whose callees may have room.
type limitCounts struct {
	atLimit, unconfirmed int
}

// count adds a ticket with n = 1, and removes it with n = -1.
func (c *limitCounts) count(t *ticket, n int) {
	if t.atLimit() {
		c.atLimit += n
	}
	if t.occupancy == Unconfirmed {
		c.unconfirmed += n
	}
}

// atLimit reports whether calls wait for the callee's concurrency, as far as is known.
func (t *ticket) atLimit() bool {
	return t.occupancy == Occupied || t.occupancy == Unconfirmed && t.reason == Limit
}

// timeouts is the state of a queue for queue.timeout.
type timeouts struct {
	// running has exactly the stopwatches that run and have calls.
	running indexedHeap[*stopwatch]
	// limitCounts covers all tickets of the queue, and applies to its shared lanes.
	limitCounts
}

// beginWait starts the time of a call that has entered a lane in ForRoom.
func (q *Queue) beginWait(w *limitedWait, allowed time.Duration) {
	if allowed == callsettings.Unbounded {
		return
	}
	l := w.call.lane
	if l.watch == nil {
		l.watch = &stopwatch{}
	}
	w.allowed = allowed
	w.watch = l.watch
	w.ends = l.watch.read(q.m.now) + allowed - w.used
	l.watch.waits.add(w)
	q.retime(l)
}

// endWait stops the time of a call that is about to leave its lane.
func (q *Queue) endWait(w *limitedWait) {
	if w.watch == nil {
		return
	}
	w.used = w.allowed - (w.ends - w.watch.read(q.m.now))
	w.watch.waits.remove(w)
	w.watch = nil
	q.retime(w.call.lane)
}

// Deadline returns when a waiting call is refused if its callees stay at their limit. It reports false if spec.queue does
// not limit the call's present wait.
func (c *Call) Deadline() (time.Time, bool) {
	if c.policy == nil {
		return time.Time{}, false
	}
	w := &c.policy.wait
	if w.watch == nil || w.watch.started.IsZero() {
		return time.Time{}, false
	}
	return w.watch.started.Add(w.ends - w.watch.elapsed), true
}

// limitsOf returns the counts of the tickets that a lane waits for.
func (q *Queue) limitsOf(l *lane) (limits limitCounts) {
	switch {
	case l.state != ForRoom:
	case l.set == &q.shared:
		limits = q.policy.limitCounts
	case l.ticket != nil:
		limits.count(l.ticket, 1)
	}
	return limits
}

// retime starts or stops the stopwatch of a lane, and updates its deadline.
func (q *Queue) retime(l *lane) {
	s := l.watch
	if s == nil {
		return
	}
	now := q.m.now
	running := &q.policy.running
	if running.has(s) {
		running.remove(s)
	}
	s.elapsed = s.read(now)
	s.started = time.Time{}
	limits := q.limitsOf(l)
	if limits.atLimit == 0 || len(s.waits) == 0 {
		return
	}
	s.started = now
	s.deadline = now.Add(s.waits[0].ends - s.elapsed)
	if limits.unconfirmed > 0 {
		s.deadline = s.deadline.Add(answerWait)
	}
	running.add(s)
}

// assignLane notes that a lane waits for the callee of a ticket, or for any callee if that is nil.
func (q *Queue) assignLane(l *lane, t *ticket) {
	if l.ticket != t {
		l.ticket = t
		q.retime(l)
	}
}

// updateTicket sets what is known about the callee of a ticket, and retimes the lanes that wait for it.
func (q *Queue) updateTicket(t *ticket, why Reason, occupancy Occupancy) {
	if q.policy != nil {
		q.policy.count(t, -1)
	}
	t.reason = why
	t.occupancy = occupancy
	if q.policy == nil {
		return
	}
	q.policy.count(t, 1)
	for _, l := range t.lanes {
		q.retime(l)
	}
	for _, l := range q.shared {
		q.retime(l)
	}
}

// occupancyAfter returns what is known about the callee of a ticket once it has a new reason.
func (t *ticket) occupancyAfter(why Reason) Occupancy {
	switch {
	case why == Paused || why == Gone:
		return NotLimited
	case t.reason == Limit || t.reason == Busy:
		return t.occupancy
	}
	return Unconfirmed
}

// refuseOverdue refuses the calls whose time has been over for at least grace, and schedules the next refusal. It
// reports false if the step is used up first.
func (q *Queue) refuseOverdue(grace time.Duration) bool {
	m := q.m
	for q.policy != nil && len(q.policy.running) > 0 {
		s := q.policy.running[0]
		deadline := s.deadline.Add(grace)
		if deadline.After(m.now) && deadline.After(m.woken) {
			q.wakeWithin(deadline.Sub(m.now))
			break
		}
		if m.work <= 0 {
			return false
		}
		m.work--
		w := s.waits[0]
		w.call.Request.Refuse(w.allowed)
		m.Remove(w.call)
	}
	return true
}
