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
	// sampleInterval is the minimum time between two samples of the highest sequence number among the queued calls.
	sampleInterval = 10 * time.Millisecond
	// maxSamples is how many pairs of time and call sequence number are kept before some of the older pairs are dropped, to
	// limit memory.
	maxSamples = 2048
	// samplePrecision sets the resolution to which old samples of the calls' sequence numbers are thinned out. A sample is
	// kept only if the gap since the previous kept sample is at least its age divided by samplePrecision.
	samplePrecision = 100
)

// positionHistory maps past times to the highest sequence number (Call.Position) of the calls queued by then. Queues are
// sorted by that number, so this lets a call that began at another router be inserted according to its age.
type positionHistory struct {
	// samples holds pairs of a time and the highest call sequence number at that time. Both values ascend.
	samples []sample
	// highest is the highest sequence number of any call queued so far.
	highest uint64
	// lastRanked is when the start time of a call from a stopping router was last converted to a sequence number. Dropping
	// samples raises the results of that conversion, which could reorder one caller's calls. So no sample is dropped for
	// OrderWait afterwards, while other routers may still hand back that caller's earlier calls.
	lastRanked time.Time
}

type sample struct {
	at       time.Time
	position uint64
}

// record takes position, the sequence number of a newly queued call, and stores the highest number so far with the current
// time. It stores at most one such pair per sampleInterval.
func (h *positionHistory) record(position uint64, now time.Time) {
	h.highest = max(h.highest, position)
	n := len(h.samples)
	if n > 0 && now.Sub(h.samples[n-1].at) < sampleInterval {
		return
	}
	if n >= maxSamples && now.Sub(h.lastRanked) > OrderWait {
		h.downsample(now)
	}
	h.samples = append(h.samples, sample{now, h.highest})
}

func (h *positionHistory) downsample(now time.Time) {
	kept := h.samples[:1]
	for _, s := range h.samples[1:] {
		if s.at.Sub(kept[len(kept)-1].at) >= now.Sub(s.at)/samplePrecision {
			kept = append(kept, s)
		}
	}
	h.samples = kept
}

// reset forgets the recorded times and sequence numbers. It is called when no call waits.
func (h *positionHistory) reset() {
	const keptSamples = 8
	h.samples = h.samples[:0]
	if cap(h.samples) > keptSamples {
		h.samples = nil
	}
}

// rank returns the sequence number by which to sort a call that began at another router, so that it queues among calls of
// its age. The parameters position and since are the call's own number and its start time. The result is the first number
// sampled after the start time, but at most the call's own.
func (h *positionHistory) rank(position uint64, since, now time.Time) uint64 {
	h.lastRanked = now
	at := sort.Search(len(h.samples), func(i int) bool { return h.samples[i].at.After(since) })
	if at == len(h.samples) {
		return position
	}
	return min(position, h.samples[at].position)
}

// initCall sets the start time and the sort key of a call that is queued for the first time.
func (m *Machine) initCall(c *Call, q *Queue) {
	m.positions.record(c.Position, m.now)
	c.initialized = true
	if c.Since.IsZero() {
		c.Since = m.now
		return
	}
	c.rankOffset = c.Position - m.positions.rank(c.Position, c.Since, m.now)
	if q.hasHeldCalls && len(q.unrouted) > 0 {
		// c was first made at another router, so it may be sorted before calls that have long waited for a callee to
		// register. Only the call at the front is checked for expiry. So give c the waiting time of the current front call,
		// up to c's own age, or the calls behind c would fail late.
		c.unroutedTime = max(c.unroutedTime, min(m.now.Sub(c.Since), q.unrouted[0].first().HoldUsed()))
	}
}
