package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// refusalTracker tracks when a counter of refused requests has grown, and groups the increases into bursts.
type refusalTracker struct {
	// countAtBurstStart is the counter's value when the current burst of refusals began, and count its latest value.
	countAtBurstStart, count uint64
	since, last              time.Time
}

// update records count, the current number of refusals, and reports whether that number has grown within view.ProblemShownFor.
func (r *refusalTracker) update(count uint64, now time.Time) bool {
	if count > r.count {
		if now.Sub(r.last) > view.ProblemShownFor {
			r.countAtBurstStart = r.count
			r.since = now
		}
		r.count = count
		r.last = now
	}
	return now.Sub(r.last) <= view.ProblemShownFor
}

// capacityMonitor detects that the router refuses clients because of limits.memory, limits.connections or its container's
// memory limit. It ignores limits per session or address, which do not mean that the router is full.
type capacityMonitor struct {
	clients             *transport.Stats
	memory, connections refusalTracker
	container           refusalTracker
}

func (m *capacityMonitor) find(r *Reporter) []view.Problem {
	memory := m.clients.MemoryRefused.Load() + r.realms.LimitRefusals().Memory
	now := time.Now()
	problem := func(limit string, series *refusalTracker) []view.Problem {
		return []view.Problem{view.RouterFullProblem(r.realms.Replica, limit, series.count-series.countAtBurstStart, series.since, series.last)}
	}
	lacksMemory := m.memory.update(memory, now)
	lacksConnections := m.connections.update(m.clients.RefusedFull.Load(), now)
	lacksContainerMemory := m.container.update(m.clients.RefusedNoMemory.Load(), now)
	switch {
	case lacksContainerMemory:
		return problem("the memory limit of its container", &m.container)
	case lacksMemory:
		return problem("limits.memory", &m.memory)
	case lacksConnections:
		return problem("limits.connections", &m.connections)
	}
	return nil
}
