package dealer

import (
	"math"
	"sync"
	"time"
)

// This file counts the calls that a queue refuses, and estimates the load that they would have caused.

const (
	// keptSeconds is how long a refused call is included in SheddingCounts.Recent.
	keptSeconds = 60
	// rateSeconds is the shortest time over which a rate is measured. A HorizontalPodAutoscaler reads its metrics this
	// often, so it misses no refusal.
	rateSeconds = 15
	// movingAverageSamples is the approximate number of calls in the moving average of call durations.
	movingAverageSamples = 32
)

// SheddingMeter counts the refused calls of one procedure. The zero value is ready to use. It is safe for concurrent use.
type SheddingMeter struct {
	mu    sync.Mutex
	total uint64
	// seconds is a ring buffer with the number of refusals in each second, indexed by Unix time.
	seconds [keptSeconds]second
	// mean is the moving average of the time that callees took for a call. samples is the number of calls in that average,
	// up to movingAverageSamples.
	mean    time.Duration
	samples int
}

type second struct {
	unix    int64
	refused uint64
}

// SheddingCounts holds a SheddingMeter's numbers of refused calls at one time.
type SheddingCounts struct {
	// Total counts all refusals, and Recent those of the last minute.
	Total, Recent uint64
	// Unmet is how many of the refused calls would be running now, rounded up. By Little's law, that is their rate times the
	// duration of a call. Until a call has been served, it equals Recent.
	Unmet int
}

// Refused counts a refused call.
func (m *SheddingMeter) Refused(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	current := &m.seconds[now.Unix()%keptSeconds]
	if current.unix != now.Unix() {
		*current = second{unix: now.Unix()}
	}
	current.refused++
	m.total++
}

// Served records how long a callee took for a call.
func (m *SheddingMeter) Served(took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples = min(m.samples+1, movingAverageSamples)
	m.mean += (took - m.mean) / time.Duration(m.samples)
}

// SheddingCounts returns the numbers of refused calls as of now. m may be nil.
func (m *SheddingMeter) Counts(now time.Time) SheddingCounts {
	if m == nil {
		return SheddingCounts{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	duration := float64(keptSeconds)
	if m.samples > 0 {
		duration = min(duration, m.mean.Seconds())
	}
	span := max(rateSeconds, math.Ceil(duration))
	unmet := float64(m.refusedWithin(now, int64(span))) * duration / span
	return SheddingCounts{Total: m.total, Recent: m.refusedWithin(now, keptSeconds), Unmet: int(math.Ceil(unmet))}
}

func (m *SheddingMeter) refusedWithin(now time.Time, seconds int64) (refused uint64) {
	for _, s := range &m.seconds {
		age := now.Unix() - s.unix
		if age >= 0 && age < seconds {
			refused += s.refused
		}
	}
	return refused
}
