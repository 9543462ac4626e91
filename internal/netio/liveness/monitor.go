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
	// minInterval is the shortest delay of an extra check between two regular checks.
	minInterval = interval / 10
	// maxElapsed is the most time that one check adds to a callee's silence. Otherwise a router that was paused would drop
	// all its callees.
	maxElapsed = 3 * interval
)

// Monitor periodically checks the liveness of this router's callees, as long as they have unacknowledged output, an open
// call, a rival or Limits. Other callees cost no timer and no system call.
type Monitor struct {
	wake  chan struct{}
	mu    sync.Mutex
	added []*Watch
	// idlePingAfter is how long an idle callee with a rival may send nothing before it is pinged. Only Run uses it.
	idlePingAfter time.Duration
}

// NewMonitor returns a Monitor that checks callees during Run.
func NewMonitor() *Monitor { return &Monitor{wake: make(chan struct{}, 1)} }

// Watch watches a callee until Unwatch. It has no effect if conn is watched already.
func (m *Monitor) Watch(conn Conn, callee Callee) {
	if conn.Watch() == nil {
		conn.Attach(&Watch{monitor: m, conn: conn, callee: callee})
	}
}

// Unwatch ends the watch of conn, if it has one.
func Unwatch(conn Conn) {
	w := conn.Watch()
	conn.Attach(nil)
	w.Wake() // so that its last check restores the keep-alive before the watch of a next session sets it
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

// runChecks checks the callees at each interval, and returns when none needs further checks. A callee whose silence reaches
// a limit between two ticks gets an extra check at that time.
func (m *Monitor) runChecks(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var checks []*calleeChecker
	for extra := (<-chan time.Time)(nil); ; {
		all := false
		select {
		case <-ctx.Done():
			return
		case <-extra:
		case <-tick.C:
			all, checks = true, m.appendAdded(checks)
			m.idlePingAfter = max(rivalPingAfter, time.Duration(len(checks))*time.Second/maxIdlePingRate)
		}
		next := interval
		began := time.Now()
		checks = slices.DeleteFunc(checks, func(c *calleeChecker) bool {
			if all && c.skipCheck(began) || !all && c.timeUntilLimit() == 0 {
				return false
			}
			now := time.Now()
			if elapsed := now.Sub(c.lastRunAt); all || elapsed >= c.timeUntilLimit() {
				if c.lastRunAt = now; !c.run(min(elapsed, maxElapsed)) {
					return true
				}
			}
			if due := c.timeUntilLimit(); due > 0 {
				next = min(next, due-now.Sub(c.lastRunAt))
			}
			return false
		})
		if len(checks) == 0 {
			return
		}
		if extra = nil; next < interval {
			extra = time.After(max(next, minInterval))
		}
	}
}

func (m *Monitor) appendAdded(checks []*calleeChecker) []*calleeChecker {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := time.Now().Add(-interval)
	for _, w := range m.added {
		checks = append(checks, &calleeChecker{Watch: w, lastRunAt: last, limitsAge: limitsRefreshInterval})
	}
	m.added = nil
	return checks
}
