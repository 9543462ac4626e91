package waiting

import (
	"sort"
	"time"
)

// A call that was handed back by a stopping router arrives here with the time at which it began there. Calls are sorted
// by position and not by time. So the machine notes now and then which position it has reached, and ranks such a call at
// the first position after its time. That can put it behind slightly younger calls, but not before older ones.

const (
	// sampleInterval is the least time between two samples.
	sampleInterval = 10 * time.Millisecond
	// maxSamples is the number of samples at which they are thinned out.
	maxSamples = 2048
	// samplePrecision is the age of a sample, divided by its least distance from the previous one after thinning.
	samplePrecision = 100
)

// timeline maps times to positions.
type timeline struct {
	// samples is sorted both by time and by position.
	samples []sample
	// highest is the highest position so far.
	highest uint64
	// used is when a call was last ranked. Thinning raises ranks, so it waits until the earlier calls of that caller,
	// which other routers may still return, have theirs.
	used time.Time
}

type sample struct {
	at       time.Time
	position uint64
}

// note records that a call begins to wait.
func (t *timeline) note(position uint64, now time.Time) {
	t.highest = max(t.highest, position)
	n := len(t.samples)
	if n > 0 && now.Sub(t.samples[n-1].at) < sampleInterval {
		return
	}
	if n >= maxSamples && now.Sub(t.used) > OrderWait {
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

// rank returns the rank of a call that has its position now, but began earlier.
func (t *timeline) rank(position uint64, since, now time.Time) uint64 {
	t.used = now
	at := sort.Search(len(t.samples), func(i int) bool { return t.samples[i].at.After(since) })
	if at == len(t.samples) {
		return position
	}
	return min(position, t.samples[at].position)
}

// begin sets the age and the rank of a call that waits for the first time.
func (m *Machine) begin(c *Call, q *Queue) {
	m.timeline.note(c.Position, m.now)
	c.begun = true
	if c.Since.IsZero() {
		c.Since = m.now
		return
	}
	c.lead = c.Position - m.timeline.rank(c.Position, c.Since, m.now)
	if q.usesHold && len(q.unrouted) > 0 {
		// The inherited call goes before calls that have used a part of their hold, and only the first call of a lane is
		// checked for the end of its hold. So it counts as having waited for a callee too, or those calls would fail late.
		c.absent = max(c.absent, min(m.now.Sub(c.Since), q.unrouted[0].first().HoldUsed()))
	}
}
