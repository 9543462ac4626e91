package waiting

import (
	"cmp"
	"time"
)

// If queue.share is Time, competitors get equal time in the places of a callee's concurrency limit; each running call holds
// one place. Competitors are the groups of callers in a queue (flowtime.go), the routers that wait for a callee
// (routertime.go), or the procedures of a session (instancetime.go). The duration of a call is not known in advance, so a
// free place is assigned by two rules:
//
//  1. It goes to the competitor that holds the fewest places. That alone shares many places evenly. Going by past time alone
//     would give all places to one competitor until it has caught up, and then all to the next.
//  2. Among those, it goes to the competitor that has held places for the shortest time. That shares the remainder,
//     or the only place.
//
// The second rule is start-time fair queueing (Goyal, Vin and Cheng, 1996). When a competitor begins to wait, its used time
// is raised to that of the competitor served last, so it gains no priority by being idle. Used time is never lowered, or a
// caller that makes one slow call at a time would never lose priority for it. No competitor starves, because each call of
// the others raises their used time toward its own.

// usageTable is the common state of the competitors (groups of callers, routers or procedures) that share callees by running
// time. A competitor that has used less time is served earlier. The table holds two lower bounds for that used time, which
// never decrease.
type usageTable struct {
	// minUsedAtStart keeps an idle group of callers, router or procedure from saving up priority. Less used callee time
	// means earlier service, so its used time is raised to at least this value when it begins to wait.
	minUsedAtStart float64
	// minUsedWhenServed is the value to which the used callee time of a group of callers, router or procedure is raised when
	// it may send a call. Less used time means earlier service, so this keeps it from saving up priority while it waits but
	// cannot use its share, as at its own concurrency limit. The value is the highest used time that any of them had when it
	// was served for the second-to-last time.
	minUsedWhenServed float64
	// weight is the sum of the relative shares of callee time, over all groups of callers, routers or procedures that have
	// waiting or running calls.
	weight int
}

// currentUsage says how many running or reserved calls a group of callers, a router or a procedure has, and whether further
// calls wait.
type currentUsage struct {
	openCalls int
	// weight is the relative share of the callees' time. It is at least 1 while there are waiting, reserved or running
	// calls.
	weight int
	waits  bool
}

func (u currentUsage) active() bool { return u.waits || u.openCalls > 0 }

// usageRecord records how long the calls of one group of callers, one router or one procedure have occupied the callees.
type usageRecord struct {
	currentUsage
	// used is the total number of seconds for which the calls have occupied callees until the time at, divided by weight. It
	// can also be raised to the lower bounds in usageTable, so that unused time is not saved up.
	used float64
	at   time.Time
	// usedWhenServed is the value that the field used had when this group of callers, router or procedure was last allowed
	// to send a call.
	usedWhenServed float64
	// timesServed is how many times this group of callers, router or procedure has been allowed to send calls.
	timesServed int
}

// usedAt extrapolates the used callee time to now, assuming that the number of running calls and the weight have not
// changed.
func (r *usageRecord) usedAt(now time.Time) float64 {
	if r.openCalls == 0 {
		return r.used
	}
	return r.used + now.Sub(r.at).Seconds()*float64(r.openCalls)/float64(r.weight)
}

// compare decides which of two equally weighted groups of callers or procedures is served first: the one with fewer running
// or reserved calls, and then the one that has occupied the callees for less time. The passing of time does not change the
// result.
func (r *usageRecord) compare(other *usageRecord) int {
	if r.openCalls != other.openCalls {
		return cmp.Compare(r.openCalls, other.openCalls)
	}
	// Use the same time for r.compare(other) and other.compare(a), so that rounding cannot put each before the other.
	latest := r.at
	if other.at.After(latest) {
		latest = other.at
	}
	return cmp.Compare(r.usedAt(latest), other.usedAt(latest))
}

// update adds to the record a the time that its calls have run since the last update. It then stores next as the record's
// number of running calls, weight and waiting state.
func (t *usageTable) update(a *usageRecord, next currentUsage, now time.Time) {
	used := a.usedAt(now)
	if a.timesServed == 1 && used > a.used {
		// The running time of a record's first call also raises minUsedAtStart, the used time with which new records begin.
		// Otherwise a series of new callers that make one call each would all begin with the same low value, and always be
		// served before the others.
		t.minUsedAtStart += (used - a.used) * float64(a.weight) / float64(t.weight)
	}
	a.used = used
	a.at = now
	if next.waits && !a.waits {
		a.used = max(a.used, t.minUsedAtStart)
	}
	if a.active() {
		t.weight -= a.weight
	}
	a.currentUsage = next
	if a.active() {
		t.weight += a.weight
	}
}

// recordServed records that a group of callers, router or procedure was allowed to send a call. It also raises the minimum
// callee time that the others are deemed to have used, so that they cannot save up priority. update must have been called
// for the record a just before.
func (t *usageTable) recordServed(a *usageRecord) {
	a.used = max(a.used, t.minUsedWhenServed)
	t.minUsedWhenServed = max(t.minUsedWhenServed, a.usedWhenServed)
	t.minUsedAtStart = max(t.minUsedAtStart, a.used)
	a.usedWhenServed = a.used
	a.timesServed++
}

// canForget reports whether a record of used callee time can be deleted without affecting fair sharing. That requires that
// it has no waiting or running calls, and no more used time than every newcomer is assigned anyway.
func (t *usageTable) canForget(a *usageRecord) bool { return !a.active() && a.used <= t.minUsedAtStart }
