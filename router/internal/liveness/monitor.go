package liveness

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// interval is the time between two checks of a callee.
	interval = 100 * time.Millisecond
	// maxElapsed is the most that one check adds to a silence. Otherwise a router that was paused would
	// drop all its callees.
	maxElapsed = 3 * interval
)

// Monitor checks the callees of a replica that have unacknowledged output or limits. The others cost no
// timer and no system call.
type Monitor struct {
	wake  chan struct{}
	mu    sync.Mutex
	added []*Watch
}

// NewMonitor returns a Monitor that checks callees during Run.
func NewMonitor() *Monitor { return &Monitor{wake: make(chan struct{}, 1)} }

// Watch watches a callee until conn.Attach(nil). It has no effect if conn is watched already.
func (m *Monitor) Watch(conn Conn, callee Callee) {
	if conn.Watch() == nil {
		conn.Attach(&Watch{monitor: m, conn: conn, callee: callee})
	}
}

func (m *Monitor) add(w *Watch) {
	m.mu.Lock()
	m.added = append(m.added, w)
	m.mu.Unlock()
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Run checks callees until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
			m.runChecks(ctx)
		}
	}
}

// runChecks returns when no callee needs a check.
func (m *Monitor) runChecks(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var checks []*check
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		m.mu.Lock()
		added := m.added
		m.added = nil
		m.mu.Unlock()
		for _, w := range added {
			checks = append(checks, &check{Watch: w, limitsAge: limitsEvery})
		}
		now := time.Now()
		elapsed := min(now.Sub(last), maxElapsed)
		last = now
		if checks = slices.DeleteFunc(checks, func(c *check) bool { return !c.run(elapsed) }); len(checks) == 0 {
			return
		}
	}
}
