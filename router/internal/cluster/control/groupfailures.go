package control

import (
	"cmp"
	"strconv"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A crashing instance may restart under a new name, such as one with its process id. So failures are also counted for each
// group: the instances that one entry of failover.prefer selects, or that share one percentage of a pool's spec.traffic.
//
// In a rolling release, busy programs that send no GOODBYE end like crashes. But all of them have joined before the first one
// ends, whereas a crash loop keeps producing instances that crash again. So a failure counts for a group only if the
// instance has joined after the group's last counted failure, and a release counts once.

// groupFailureCount counts the failures in a row of a group of instances. It has no planned departures.
type groupFailureCount struct {
	failureCount
	// horizon is the highest position in the failover order at the last counted failure. An instance with a higher position
	// has joined afterwards.
	horizon uint64
}

// repeated returns the count without the group's first failure. A rollback ends the instances that its release has just
// started, so the two look like two crashes, and must neither demote the group nor delay its failback.
func (c groupFailureCount) repeated() failureCount {
	return failureCount{all: max(c.all-1, 0), unplanned: max(c.unplanned-1, 0), recovered: c.recovered}
}

// isPool reports whether d, which may be nil, declares load balancing.
func isPool(d *registry.Declaration) bool {
	return d != nil && (d.Invoke == registry.RoundRobin || d.Invoke == registry.Random)
}

// groupOf returns a name for the group of the instance e in the election key, or "" if it is in none.
func (f *Failover) groupOf(key registry.ProcedureKey, e *registry.Entry) string {
	d := f.m.Table.Declaration(key)
	if d == nil || d.Failover == nil {
		return ""
	}
	if isPool(d) {
		return "traffic " + strconv.Itoa(f.m.Table.TrafficRuleOf(d.Traffic, e))
	}
	instance, authID, _ := f.m.Table.InstanceOf(e.Session)
	for _, entry := range d.Failover.Prefer {
		if succession.MatchInstance(entry, cmp.Or(instance, e.Standing().Instance), authID) {
			return "prefer " + entry
		}
	}
	return ""
}

// countGroupFailure counts a failure of the last active callee for its group. planned is true if the callee left without a
// crash. That resets the count only of a group that has recovered. Otherwise an instance that keeps stopping would protect
// one that keeps crashing from demotion.
func (h *activeHistory) countGroupFailure(v *registry.CalleeList, planned bool) {
	count, known := h.groupFailures[h.lastPreferredGroup]
	if h.groupFailures == nil || (!known && len(h.groupFailures) >= maxTrackedFailingInstances) {
		h.groupFailures = map[string]groupFailureCount{}
	}
	switch {
	case planned && count.recovered:
		count.unplanned = 0
	case !planned && h.lastPosition > count.horizon:
		count.all++
		count.unplanned++
		count.recovered = false
		count.horizon = max(h.maxFailoverPosition, v.LatestPlace())
	}
	h.groupFailures[h.lastPreferredGroup] = count
}

// noteGroupRecoveries marks each failed group whose best instance in v has passed its failback wait. That ends its demotion.
// The other instances do not count, because one that lacks a procedure stays healthy while the crashing ones are elected.
func (f *Failover) noteGroupRecoveries(w *activeCalleeTracker, v *registry.CalleeList) {
	for group, count := range w.groupFailures {
		if count.demoting() == 0 {
			continue
		}
		best := v.Best(func(e *registry.Entry) bool { return f.groupOf(w.key, e) == group })
		if best != nil && hasPassedFailbackWait(best) {
			count.recovered = true
			w.groupFailures[group] = count
		}
	}
}
