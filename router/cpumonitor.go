package router

import (
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
)

// This file detects that the kernel throttles the process because it has used up its container's CPU limit. The
// router announces throttling on its links, so that other routers do not mistake late heartbeats for a failure. The state
// stream reports a limit that is too low.

const (
	// sampleInterval is the shortest time between two readings of the cgroup's throttling counter.
	sampleInterval = 40 * time.Millisecond
	// limitLookupInterval is the time between two searches for the CPU limit, which can change while the process runs. A sample
	// that is late by sampleInterval also triggers a search, because a new limit may have delayed it.
	limitLookupInterval = 5 * time.Second
	// throttledStateTTL is how long cpuMonitor.Throttled stays true after the last throttling.
	throttledStateTTL = 3 * time.Second
	// maxThrottlingGap is the pause after which further CPU throttling no longer counts as continuous with the earlier
	// throttling.
	maxThrottlingGap = 300 * time.Millisecond

	// The CPU limit is reported as too low if throttling continues for longThrottling, or stops the process for longStall at
	// once. After such a stall, other routers avoid a router unless it has announced that it is throttled.
	longThrottling = 2 * time.Second
	longStall      = 500 * time.Millisecond
	// shortageWarningTTL is how long the cpuMonitor keeps warning of a CPU limit that was too low.
	shortageWarningTTL = 10 * time.Minute
)

// cpuMonitor detects CPU throttling of the process. It has no goroutine: its methods read the cgroup's counters when a sample
// is due, so some method must be called several times a second. It is safe for concurrent use. A nil *cpuMonitor reports
// nothing.
type cpuMonitor struct {
	root fs.FS

	// mu is not held while files are read. A throttled goroutine could hold it for a long time.
	mu              sync.Mutex
	limit           cpuLimit
	searchedAt      time.Time
	sampledAt       time.Time
	throttlingSince time.Time // when the latest period of continuous throttling began
	throttledAt     time.Time // when the counter of throttled periods last grew
	shortageAt      time.Time // when the limit was last found too low
}

// cpuLimit is one sample of a cgroup's CPU limit and its count of throttled periods. The zero value means no limit.
type cpuLimit struct {
	group      cgroup
	millicores int64
	throttled  int64
}

// newCPUMonitor returns a monitor that reads /proc and /sys from the file system root.
func newCPUMonitor(root fs.FS) *cpuMonitor { return &cpuMonitor{root: root} }

// Throttled reports whether the process was throttled within the last seconds.
func (m *cpuMonitor) Throttled() bool {
	if m == nil {
		return false
	}
	m.sample(link.CheckInterval)
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.throttledAt) < throttledStateTTL
}

// LowLimitWarning returns a warning for users if the CPU limit was too low within the last ten minutes, and otherwise "".
func (m *cpuMonitor) LowLimitWarning() string {
	if m == nil {
		return ""
	}
	m.sample(readinessPollInterval)
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.shortageAt) >= shortageWarningTTL {
		return ""
	}
	return fmt.Sprintf("its CPU limit of %dm throttled it within the last ten minutes for so long that calls and heartbeats were late", m.limit.millicores)
}

// sample reads the counters if that is due. callInterval is the usual time between the calls of its caller.
func (m *cpuMonitor) sample(callInterval time.Duration) {
	now := time.Now()
	m.mu.Lock()
	before := m.sampledAt
	if now.Sub(before) < sampleInterval {
		m.mu.Unlock()
		return
	}
	m.sampledAt = now
	current := m.limit
	search := now.Sub(m.searchedAt) >= limitLookupInterval || current.millicores == 0 && now.Sub(before) >= callInterval+sampleInterval
	if search {
		m.searchedAt = now
	}
	m.mu.Unlock()

	if search {
		current = cpuLimit{}
		if group, found := findCgroup(m.root); found {
			current = cpuLimit{group: group, millicores: group.millicores()}
		}
	}
	if current.millicores > 0 {
		current.throttled = current.group.throttledPeriods()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	previous := m.limit
	switch {
	case current.group.Dir != previous.group.Dir || current.millicores != previous.millicores:
		if !search {
			return // another goroutine has found a new limit meanwhile
		}
		m.limit = current
		m.shortageAt = time.Time{}
		if current.throttled > 0 && !before.IsZero() {
			m.throttledAt = now
			m.throttlingSince = now
		}
	case current.throttled > previous.throttled:
		m.limit = current
		m.noteThrottled(before, now, current.throttled-previous.throttled)
	}
}

// noteThrottled records the periods in which the process was throttled between two samples.
func (m *cpuMonitor) noteThrottled(from, to time.Time, periods int64) {
	if from.Sub(m.throttledAt) > maxThrottlingGap {
		m.throttlingSince = from
	}
	m.throttledAt = to
	// One throttled scheduler period cannot explain a long gap between samples, so the process was paused for another
	// reason.
	if periods == 1 && to.Sub(from) >= longStall {
		m.throttlingSince = to
		return
	}
	if to.Sub(from) >= longStall || to.Sub(m.throttlingSince) >= longThrottling {
		m.shortageAt = to
	}
}
