package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// stableAfter is how long a callee must have been active for its earlier failures to be forgotten.
	stableAfter = 5 * time.Minute
	// maxFailbackWait caps the backoff before a failback to an instance that keeps failing, unless failbackAfter is longer.
	maxFailbackWait = 15 * time.Minute
	// maxTrackedFailingInstances bounds the instances whose failures are remembered for one procedure.
	maxTrackedFailingInstances = 64
)

// failureCount counts how often in a row an instance named in failover.prefer has left or failed soon after it became
// active.
type failureCount struct {
	// all counts how often in a row the instance has left, become unreachable or been ejected soon after it became active. A
	// higher count delays the failback to it further.
	all int
	// unplanned counts the instance's failures since it last left without a crash, as it does in a rolling release. See
	// registry.Standing.Crashed.
	unplanned int
	// recovered is true if the instance has been healthy for its whole failback wait since its last failure. It then keeps its
	// preference when it restarts. Its next failure clears the flag.
	recovered bool
}

// demoting returns the number of failures for which a standby comes after the others.
func (c failureCount) demoting() int {
	if c.recovered {
		return 0
	}
	return c.unplanned
}

// noteFailure updates the failure counts of the last active callee and of its group, if the callee was preferred. cause is
// why it was replaced.
func (h *activeHistory) noteFailure(v *registry.CalleeList, cause registry.Cause, now time.Time) {
	if now.Sub(h.lastActivatedAt) >= stableAfter {
		delete(h.failures, h.lastPreferredInstance)
		delete(h.groupFailures, h.lastPreferredGroup)
	}
	switch cause {
	case registry.CalleeLeft, registry.Unreachable, registry.Ejected, registry.JobFailed, registry.LoadFailed:
	default:
		return
	}
	planned := cause == registry.CalleeLeft && !h.hasLastCrashed(v)
	if h.lastPreferredInstance != 0 {
		h.countInstanceFailure(planned)
	}
	if h.lastPreferredGroup != "" {
		h.countGroupFailure(v, planned)
	}
}

// countInstanceFailure counts a failure for the name of the last active callee. planned is true if it left without a crash.
func (h *activeHistory) countInstanceFailure(planned bool) {
	if h.failures == nil || len(h.failures) >= maxTrackedFailingInstances && h.failures[h.lastPreferredInstance].all == 0 {
		h.failures = map[uint64]failureCount{}
	}
	count := h.failures[h.lastPreferredInstance]
	count.all++
	count.unplanned++
	count.recovered = false
	if planned {
		count.unplanned = 0
	}
	h.failures[h.lastPreferredInstance] = count
}

// noteRecoveries marks the failed instances in v whose failback wait is over. A standby's failures are otherwise remembered
// until it has been active again, and would demote it in a rolling release at any later time.
func (h *activeHistory) noteRecoveries(v *registry.CalleeList) {
	if len(h.failures) == 0 {
		return
	}
	for i := range v.Entries {
		e := &v.Entries[i]
		s := e.Standing()
		count, hasFailed := h.failures[s.Identity]
		if hasFailed && hasPassedFailbackWait(e) {
			count.recovered = true
			h.failures[s.Identity] = count
		}
	}
}

// hasPassedFailbackWait reports whether e is healthy, and has been for its whole failback wait.
func hasPassedFailbackWait(e *registry.Entry) bool {
	handicap, _ := e.Handicap()
	return e.Standing().Settled && !e.Left() && handicap == 0
}

// hasLastCrashed reports whether the last active callee has crashed. Its registration may have left v already.
func (h *activeHistory) hasLastCrashed(v *registry.CalleeList) bool {
	last := v.Find(func(e *registry.Entry) bool { return e.Stamp == h.last.Stamp })
	if last == nil {
		return h.lastCrashed
	}
	return last.Standing().Crashed
}

// noteFailureAtHandover counts a failure of the last active callee as soon as it has handed over, instead of when its successor
// becomes active. The successor may wait minutes for the lease. That wait must not count as time in which the failed
// instance ran stably, and the restarted instance's failback delay begins during it.
func (h *activeHistory) noteFailureAtHandover(v *registry.CalleeList, now time.Time) {
	old := v.LastReleased()
	if old != nil && old.Stamp == h.last.Stamp {
		h.noteFailure(v, old.Standing().Handover, now)
		h.lastPreferredInstance = 0
		h.lastPreferredGroup = ""
	}
}

// failbackWait returns how long an instance must be healthy before a failback. The time doubles with each further
// failure in a row.
func failbackWait(failures int, declared time.Duration) time.Duration {
	wait := declared
	for range min(failures-1, 16) {
		wait = min(max(2*wait, time.Second), max(declared, maxFailbackWait))
	}
	return wait
}
