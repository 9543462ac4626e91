package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
)

// With spec.queue, a call is refused when it has waited too long at a concurrency limit. Other waits are not timed. A
// sub-queue's reason for waiting can change without a visit to its calls, as in the pause of a handover. So each sub-queue
// has a stopwatch that runs while its callees are at their limit, and each call stores the stopwatch reading at which it is
// refused.
//
// A queue may only have guessed why a callee accepts no calls, and no call should be refused while a callee is idle. So the
// queue asks the callee's router whether the callee is at its limit, and refusals wait for the answer.

// limitConfirmationWait is the longest time that the refusal of a timed-out queued call is postponed, for the callee's
// router to confirm that the callee is at its concurrency limit. That router may be slow or lost, so after this time the
// queue relies on its own guess.
const limitConfirmationWait = 250 * time.Millisecond

// Occupancy says whether calls wait because of a callee's concurrency limit. It is 0 in a message that neither asks for it
// nor reports it. The values are part of the protocol between routers.
type Occupancy uint8

const (
	// Unconfirmed means that the callee may be below its concurrency limit.
	Unconfirmed Occupancy = 1
	// Occupied means that all places in the callee's concurrency limit are taken or reserved.
	Occupied Occupancy = 2
	// NotLimited means that the callee has no concurrency limit, or accepts no calls for another reason.
	NotLimited Occupancy = 3
)

// queueTimeout tracks how long one call may still wait at a concurrency limit before it is refused.
type queueTimeout struct {
	call *Call
	// allowed is the call's maximum wait, and used is the part of it that the call has spent in earlier sub-queues.
	allowed, used time.Duration
	// stopwatch times this wait, and lists it at stopwatch.waits[index]. It is nil while the timeout is suspended. The call
	// is refused when the stopwatch's reading reaches expiresAt.
	stopwatch *stopwatch
	expiresAt time.Duration
	index     int
}

func (t *queueTimeout) position() *int { return &t.index }

func (t *queueTimeout) before(other *queueTimeout) bool {
	return t.expiresAt < other.expiresAt || t.expiresAt == other.expiresAt && t.call.Position < other.call.Position
}

// stopwatch measures how long the calls of one sub-queue have waited at a concurrency limit.
type stopwatch struct {
	waits indexedHeap[*queueTimeout]
	// elapsed is the time measured before the stopwatch was last started. started is the time of that start, or zero while
	// the stopwatch is stopped.
	elapsed time.Duration
	started time.Time
	// deadline is when the first call in waits is refused. deadline and index are valid while the stopwatch is in
	// timeouts.running.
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

// limitCounts counts, among the callees that calls wait for, those that seem to be at their concurrency limit, and those
// whose routers have not confirmed whether they are.
type limitCounts struct {
	atLimit, unconfirmed int
}

// count adds the callee t to the counts that apply to it if n is 1, and subtracts it if n is -1.
func (c *limitCounts) count(t *blockedCallee, n int) {
	if t.atLimit() {
		c.atLimit += n
	}
	if t.occupancy == Unconfirmed {
		c.unconfirmed += n
	}
}

// atLimit reports whether the callee is at its concurrency limit, as far as this router knows.
func (c *blockedCallee) atLimit() bool {
	return c.occupancy == Occupied || c.occupancy == Unconfirmed && c.reason == Limit
}

// timeouts tracks when a queue's calls must be refused because they have waited longer than queue.timeout.
type timeouts struct {
	// running holds the timeout clocks of exactly those sub-queues whose calls are now using up their queue.timeout,
	// earliest deadline first.
	running indexedHeap[*stopwatch]
	// limitCounts counts how many of all the callees that the queue waits for are at their concurrency limit. It decides
	// whether the queue timeout runs for the calls that any callee may receive.
	limitCounts
}

// beginWait starts or resumes the queue timeout of a call that begins to wait for a full or paused callee.
func (q *Queue) beginWait(w *queueTimeout, allowed time.Duration) {
	if allowed == callsettings.Unbounded {
		return
	}
	l := w.call.subQueue
	if l.stopwatch == nil {
		l.stopwatch = &stopwatch{}
	}
	w.allowed = allowed
	w.stopwatch = l.stopwatch
	w.expiresAt = l.stopwatch.read(q.m.now) + allowed - w.used
	l.stopwatch.waits.add(w)
	q.updateStopwatch(l)
}

// endWait suspends the queue timeout of a call that is about to leave its sub-queue.
func (q *Queue) endWait(w *queueTimeout) {
	if w.stopwatch == nil {
		return
	}
	w.used = w.allowed - (w.expiresAt - w.stopwatch.read(q.m.now))
	w.stopwatch.waits.remove(w)
	w.stopwatch = nil
	q.updateStopwatch(w.call.subQueue)
}

// Deadline returns when a waiting call is refused if its callees stay at their limit. It reports false if spec.queue does
// not limit the call's present wait.
func (c *Call) Deadline() (time.Time, bool) {
	if c.policy == nil {
		return time.Time{}, false
	}
	w := &c.policy.wait
	if w.stopwatch == nil || w.stopwatch.started.IsZero() {
		return time.Time{}, false
	}
	return w.stopwatch.started.Add(w.expiresAt - w.stopwatch.elapsed), true
}

// limitsOf counts the callees that the calls in l wait for: those that seem to be at their concurrency limit, and those
// whose routers have not confirmed whether they are.
func (q *Queue) limitsOf(l *subQueue) (limits limitCounts) {
	switch {
	case l.state != ForCapacity:
	case l.set == &q.awaitingAnyCallee:
		limits = q.policy.limitCounts
	case l.waitsFor != nil:
		limits.count(l.waitsFor, 1)
	}
	return limits
}

// updateStopwatch starts or stops the clock for the queue timeouts of the calls in l, and updates the earliest deadline.
func (q *Queue) updateStopwatch(l *subQueue) {
	s := l.stopwatch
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
	s.deadline = now.Add(s.waits[0].expiresAt - s.elapsed)
	if limits.unconfirmed > 0 {
		s.deadline = s.deadline.Add(limitConfirmationWait)
	}
	running.add(s)
}

// assignSubQueue records that l waits for the callee t, or for any callee if t is nil.
func (q *Queue) assignSubQueue(l *subQueue, t *blockedCallee) {
	if l.waitsFor != t {
		l.waitsFor = t
		q.updateStopwatch(l)
	}
}

// updateBlocked records why the callee t accepts no calls, and whether it is at its concurrency limit. It starts or stops
// the queue timeouts of the calls that wait for t.
func (q *Queue) updateBlocked(t *blockedCallee, why Reason, occupancy Occupancy) {
	if q.policy != nil {
		q.policy.count(t, -1)
	}
	t.reason = why
	t.occupancy = occupancy
	if q.policy == nil {
		return
	}
	q.policy.count(t, 1)
	for _, l := range t.subQueues {
		q.updateStopwatch(l)
	}
	for _, l := range q.awaitingAnyCallee {
		q.updateStopwatch(l)
	}
}

// occupancyAfter returns whether to assume that the callee is at its concurrency limit, given its new reason for accepting
// no calls.
func (c *blockedCallee) occupancyAfter(why Reason) Occupancy {
	switch {
	case why == Paused || why == Gone:
		return NotLimited
	case c.reason == Limit || c.reason == Busy:
		return c.occupancy
	}
	return Unconfirmed
}

// refuseOverdue refuses the calls whose queue timeout expired at least grace ago, and schedules the next refusal. It returns
// false if it reaches the limit on the calls that one Machine.Step may process.
func (q *Queue) refuseOverdue(grace time.Duration) bool {
	m := q.m
	for q.policy != nil && len(q.policy.running) > 0 {
		s := q.policy.running[0]
		deadline := s.deadline.Add(grace)
		if deadline.After(m.now) && deadline.After(m.firedDeadline) {
			q.wakeWithin(deadline.Sub(m.now))
			break
		}
		if m.workLeft <= 0 {
			return false
		}
		m.workLeft--
		w := s.waits[0]
		w.call.Request.Refuse(w.allowed)
		m.Remove(w.call)
	}
	return true
}
