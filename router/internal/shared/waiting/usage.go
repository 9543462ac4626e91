package waiting

import (
	"cmp"
	"time"
)

// With queue.share: Time, competitors get equal time in the places of a callee's concurrency limit. Competitors are the
// flows of a queue (flowtime.go), the routers of an Arbiter (routertime.go) and the procedures of an InstanceArbiter
// (instancetime.go). The duration of a call is not known in advance, so a free place is assigned by two rules:
//
//  1. It goes to the competitor that holds the fewest places. That alone shares many places evenly. Going by past time alone
//     would give all places to one competitor until it has caught up, and then all to the next.
//  2. Among those, it goes to the competitor that has held places for the shortest time. That shares the remainder,
//     or the only place.
//
// The second rule is start-time fair queueing (Goyal, Vin and Cheng, 1996). When a competitor begins to wait, its used time
// is raised to that of the competitor served last, so it saves nothing while it is idle. Used time is never lowered, or a
// caller with one slow call at a time would never pay. The others catch up with each of their calls, so no competitor
// starves.

// usageTable is the state that competing accounts share under queue.share: Time. startLevel and floor are lower bounds for
// account.used, and never decrease.
type usageTable struct {
	// startLevel is the minimum to which account.used is raised when an account begins to wait.
	startLevel float64
	// floor is the minimum to which account.used is raised when an account is served. It trails each served account by one
	// call. So a waiting competitor that cannot use its share, for example at its own concurrency limit, cannot save up
	// time.
	floor float64
	// weight is the sum of the weights of the active accounts.
	weight int
}

// currentUsage says how many places in a concurrency limit a flow, router or procedure holds, and whether it waits for more.
type currentUsage struct {
	places int
	// weight is the competitor's relative share of the callees' time. It is at least 1 while the competitor waits or holds
	// places.
	weight int
	waits  bool
}

func (s currentUsage) active() bool { return s.waits || s.places > 0 }

// account records how long one flow, router or procedure has occupied places in a concurrency limit.
type account struct {
	currentUsage
	// used is the number of seconds for which the account has held places until the time at, divided by its weight. It can
	// also be raised to usageTable.startLevel or usageTable.floor.
	used float64
	at   time.Time
	// usedWhenServed is the value of used when the account was last served.
	usedWhenServed float64
	// served is how many times the account has been granted places.
	served int
}

// usedAt extrapolates used to the time now, assuming that the account's places and weight have not changed.
func (a *account) usedAt(now time.Time) float64 {
	if a.places == 0 {
		return a.used
	}
	return a.used + now.Sub(a.at).Seconds()*float64(a.places)/float64(a.weight)
}

// compare orders accounts of equal weight by the number of places held, and then by used time. The passing of time does not
// change the result.
func (a *account) compare(other *account) int {
	if a.places != other.places {
		return cmp.Compare(a.places, other.places)
	}
	// Use the same time for a.compare(other) and other.compare(a), so that rounding cannot put each before the other.
	latest := a.at
	if other.at.After(latest) {
		latest = other.at
	}
	return cmp.Compare(a.usedAt(latest), other.usedAt(latest))
}

// update charges a for the time until now, and then sets its current usage to next.
func (l *usageTable) update(a *account, next currentUsage, now time.Time) {
	used := a.usedAt(now)
	if a.served == 1 && used > a.used {
		// Otherwise competitors that make one call each would all begin at the same level, and overtake the others forever.
		l.startLevel += (used - a.used) * float64(a.weight) / float64(l.weight)
	}
	a.used = used
	a.at = now
	if next.waits && !a.waits {
		a.used = max(a.used, l.startLevel)
	}
	if a.active() {
		l.weight -= a.weight
	}
	a.currentUsage = next
	if a.active() {
		l.weight += a.weight
	}
}

// serve records that a has been granted a place. update must have been called for a just before.
func (l *usageTable) serve(a *account) {
	a.used = max(a.used, l.floor)
	l.floor = max(l.floor, a.usedWhenServed)
	l.startLevel = max(l.startLevel, a.used)
	a.usedWhenServed = a.used
	a.served++
}

// isSettled reports whether a can be deleted: it is idle, and a new account would begin with the same used time.
func (l *usageTable) isSettled(a *account) bool { return !a.active() && a.used <= l.startLevel }
