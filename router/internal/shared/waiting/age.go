package waiting

import (
	"sort"
	"time"
)

// A call that a stopping router has handed back to its caller arrives at this router with its original start time: it
// inherits its age. But waiting calls are sorted by Call.Position, not by time. So the machine periodically samples the
// highest position, and ranks such a call at the first position sampled after its start time. That can put the call behind
// slightly younger calls, but not before older ones.

const (
	// sampleInterval is the minimum time between two samples of the highest Call.Position.
	sampleInterval = 10 * time.Millisecond
	// maxSamples is the number of samples at which a timeline drops some of its older samples, to limit its memory.
	maxSamples = 2048
	// samplePrecision controls the thinning of a timeline: a sample is kept only if the gap since the previous kept sample
	// is at least its age divided by samplePrecision.
	samplePrecision = 100
)

// timeline maps past times to the highest Call.Position at each time, so that a call can be ranked by its start time.
type timeline struct {
	// samples is sorted both by time and by position.
	samples []sample
	// highest is the highest Call.Position recorded so far.
	highest uint64
	// lastRanked is when the method rank was last called. Dropping samples raises its results, which could reorder one
	// caller's calls. So no sample is dropped for OrderWait afterwards, while other routers may still hand back that
	// caller's earlier calls.
	lastRanked time.Time
}

type sample struct {
	at       time.Time
	position uint64
}

// note records the position of a call that begins to wait. It adds at most one sample per sampleInterval.
func (t *timeline) note(position uint64, now time.Time) {
	t.highest = max(t.highest, position)
	n := len(t.samples)
	if n > 0 && now.Sub(t.samples[n-1].at) < sampleInterval {
		return
	}
	if n >= maxSamples && now.Sub(t.lastRanked) > OrderWait {
		t.thin(now)
	}
	t.samples = append(t.samples, sample{now, t.highest})
}

func (t *timeline) thin(now time.Time) {
	kept := t.samples[:1]
	for _, s := range t.samples[1:] {
		if s.at.Sub(kept[len(kept)-1].at) >= now.Sub(s.at)/samplePrecision {
			kept = append(kept, s)
		}
	}
	t.samples = kept
}

// reset drops the samples, when no call waits.
func (t *timeline) reset() {
	const keptSamples = 8
	t.samples = t.samples[:0]
	if cap(t.samples) > keptSamples {
		t.samples = nil
	}
}

// rank returns the position by which to sort a call that was first made at another router, at the time since. That is the
// first position sampled after since, but at most position, the call's own.
func (t *timeline) rank(position uint64, since, now time.Time) uint64 {
	t.lastRanked = now
	at := sort.Search(len(t.samples), func(i int) bool { return t.samples[i].at.After(since) })
	if at == len(t.samples) {
		return position
	}
	return min(position, t.samples[at].position)
}

// begin sets Call.Since and the sort rank of a call that waits for the first time.
func (m *Machine) begin(c *Call, q *Queue) {
	m.timeline.note(c.Position, m.now)
	c.begun = true
	if c.Since.IsZero() {
		c.Since = m.now
		return
	}
	c.rankOffset = c.Position - m.timeline.rank(c.Position, c.Since, m.now)
	if q.usesHold && len(q.unrouted) > 0 {
		// A call that was first made at another router may be sorted before calls that have long waited for a callee, and
		// only the first of these calls is checked for expiry. So treat it as having waited for a callee too, or the calls
		// behind it would fail late.
		c.absent = max(c.absent, min(m.now.Sub(c.Since), q.unrouted[0].first().HoldUsed()))
	}
}
