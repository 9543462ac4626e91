// Package cpulimit detects that the kernel throttles the process because it has used up the CPU limit of its
// container. Links announce that to other routers, so that these do not take late heartbeats for a failure,
// and the state stream reports a limit that is too low.
package cpulimit

import (
	"fmt"
	"io/fs"
	"sync"
	"time"
)

const (
	// sampleInterval is the shortest time between two readings of the counters.
	sampleInterval = 40 * time.Millisecond
	// searchInterval is the time between two searches for a limit, which can change while the process runs.
	// A sample that comes lateSample after the one before may have been held up by a new limit, and searches too.
	searchInterval = 5 * time.Second
	lateSample     = 90 * time.Millisecond
	// throttledFor is how long the process counts as throttled after it was.
	throttledFor = 3 * time.Second
	// episodeGap is the time without throttling that ends an episode.
	episodeGap = 300 * time.Millisecond

	// A limit is too low if an episode lasts for longEpisode, or stops the process for longStall at once.
	// Other routers avoid a router after that time, unless they know that it is throttled.
	longEpisode = 2 * time.Second
	longStall   = 500 * time.Millisecond
	// reportFor is how long a shortage is reported after its end.
	reportFor = 10 * time.Minute
)

// Monitor watches the CPU limit of the process. It has no goroutine: its methods read the counters when
// they are due, so one of them has to be called several times a second. It is safe for concurrent use. A nil *Monitor
// reports nothing.
type Monitor struct {
	root fs.FS

	// mu is not held while files are read. A throttled goroutine could hold it for a long time.
	mu          sync.Mutex
	limit       limit
	searchedAt  time.Time
	sampledAt   time.Time
	episodeFrom time.Time // when the latest episode of throttling began
	throttledAt time.Time // when the counter of throttled periods last grew
	shortAt     time.Time // when the limit was last found too low
}

// limit is a reading of the control group. Its zero value is no limit.
type limit struct {
	group      cgroup
	millicores int64
	throttled  int64
}

// NewMonitor returns a monitor that reads proc and sys in root.
func NewMonitor(root fs.FS) *Monitor { return &Monitor{root: root} }

// Throttled reports whether the process was throttled within the last seconds.
func (m *Monitor) Throttled() bool {
	if m == nil {
		return false
	}
	m.sample()
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.throttledAt) < throttledFor
}

// Shortage returns a sentence about a limit that was too low within the last ten minutes, or "".
func (m *Monitor) Shortage() string {
	if m == nil {
		return ""
	}
	m.sample()
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.shortAt) >= reportFor {
		return ""
	}
	return fmt.Sprintf("its CPU limit of %dm throttled it within the last ten minutes for so long that calls and heartbeats were late", m.limit.millicores)
}

func (m *Monitor) sample() {
	now := time.Now()
	m.mu.Lock()
	before := m.sampledAt
	if now.Sub(before) < sampleInterval {
		m.mu.Unlock()
		return
	}
	m.sampledAt = now
	current := m.limit
	search := now.Sub(m.searchedAt) >= searchInterval || current.millicores == 0 && now.Sub(before) >= lateSample
	if search {
		m.searchedAt = now
	}
	m.mu.Unlock()

	if search {
		current = limit{}
		if group, found := findCgroup(m.root); found {
			current = limit{group: group, millicores: group.millicores()}
		}
	}
	if current.millicores > 0 {
		current.throttled = current.group.throttledPeriods()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	previous := m.limit
	switch {
	case current.group.dir != previous.group.dir || current.millicores != previous.millicores:
		if !search {
			return // another goroutine has found a new limit meanwhile
		}
		m.limit = current
		m.shortAt = time.Time{}
		if current.throttled > 0 && !before.IsZero() {
			m.throttledAt = now
			m.episodeFrom = now
		}
	case current.throttled > previous.throttled:
		m.limit = current
		m.noteThrottled(before, now, current.throttled-previous.throttled)
	}
}

// noteThrottled records the periods in which the process was throttled between two samples.
func (m *Monitor) noteThrottled(from, to time.Time, periods int64) {
	if from.Sub(m.throttledAt) > episodeGap {
		m.episodeFrom = from
	}
	m.throttledAt = to
	// A single period cannot have caused a long gap: the process was paused for another reason.
	if periods == 1 && to.Sub(from) >= longStall {
		m.episodeFrom = to
		return
	}
	if to.Sub(from) >= longStall || to.Sub(m.episodeFrom) >= longEpisode {
		m.shortAt = to
	}
}
