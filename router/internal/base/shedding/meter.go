// Package shedding counts the calls that a queue refuses, and estimates the work that they stand for.
package shedding

import (
	"math"
	"sync"
	"time"
)

const (
	// keptSeconds is how long a refusal counts as recent.
	keptSeconds = 60
	// rateSeconds is the shortest time over which a rate is measured. A HorizontalPodAutoscaler reads its metrics this
	// often, so it misses no refusal.
	rateSeconds = 15
	// meanOver is about how many calls the mean duration is taken over.
	meanOver = 32
)

// Meter counts the refused calls of one procedure. The zero value has none. It is safe for concurrent use.
type Meter struct {
	mu    sync.Mutex
	total uint64
	// seconds is a ring, indexed by the Unix time.
	seconds [keptSeconds]second
	// mean is the moving average of the time that callees had a call. samples counts its calls, up to meanOver.
	mean    time.Duration
	samples int
}

type second struct {
	unix    int64
	refused uint64
}

// Counts are the figures of a Meter at one time.
type Counts struct {
	// Total counts all refusals, and Recent those of the last minute.
	Total, Recent uint64
	// Unmet is how many of the refused calls would be running now, rounded up. By Little's law, that is their rate
	// times the duration of a call. Until a call has been served, all recent ones count.
	Unmet int
}

// Refused counts a refused call.
func (m *Meter) Refused(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	current := &m.seconds[now.Unix()%keptSeconds]
	if current.unix != now.Unix() {
		*current = second{unix: now.Unix()}
	}
	current.refused++
	m.total++
}

// Served records how long a callee had a call.
func (m *Meter) Served(took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples = min(m.samples+1, meanOver)
	m.mean += (took - m.mean) / time.Duration(m.samples)
}

// Counts returns the figures. m may be nil.
func (m *Meter) Counts(now time.Time) Counts {
	if m == nil {
		return Counts{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	duration := float64(keptSeconds)
	if m.samples > 0 {
		duration = min(duration, m.mean.Seconds())
	}
	span := max(rateSeconds, math.Ceil(duration))
	unmet := float64(m.refusedWithin(now, int64(span))) * duration / span
	return Counts{Total: m.total, Recent: m.refusedWithin(now, keptSeconds), Unmet: int(math.Ceil(unmet))}
}

func (m *Meter) refusedWithin(now time.Time, seconds int64) (refused uint64) {
	for _, s := range &m.seconds {
		age := now.Unix() - s.unix
		if age >= 0 && age < seconds {
			refused += s.refused
		}
	}
	return refused
}
