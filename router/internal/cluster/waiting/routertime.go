package waiting

import (
	"cmp"
	"slices"
	"time"
)

// This file shares the time of one callee among the routers whose calls wait for it, if queue.share is Time; see usage.go.
// Each router gets one share per waiting group of callers, and divides its time among its groups itself. A router is charged
// for a call from the moment it is allowed to send it.

// routerUsageTable records how long each router's calls have occupied one callee. It covers the routers that wait for the
// callee, have calls running there, or have used more than their share of its time.
type routerUsageTable[R comparable] struct {
	usageTable
	routers []*routerUsage[R]
}

type routerUsage[R comparable] struct {
	usageRecord
	from R
	// startJitter is a random fraction between 0 and 1. A router that begins to wait is treated as having already used that
	// fraction of one call's duration, so that the callees of a procedure do not all serve the same router at once. It is
	// applied, and reset to 0, once the duration of a call is known.
	startJitter float64
}

// ShareByCallCount makes the waiting routers share the callee by number of calls, instead of by running time. That is the
// default.
func (a *Arbiter[R]) ShareByCallCount() { a.usage = nil }

// ShareByTime makes the waiting routers share the callee by running time, and updates how long each router's calls have run.
// It must be called after each SetRequest and after the end of each call, before Grant.
func (a *Arbiter[R]) ShareByTime(usageOf func(R) RouterUsage, now time.Time) {
	if a.usage == nil {
		a.usage = &routerUsageTable[R]{}
	}
	l := a.usage
	for _, c := range a.requests {
		c.usage = l.recordFor(c.from)
		if !c.usage.waits && a.Random != nil {
			c.usage.startJitter = float64(a.Random(jitterSteps)) / jitterSteps
		}
	}
	for _, router := range l.routers {
		usage := usageOf(router.from)
		next := currentUsage{openCalls: usage.Open, weight: router.weight}
		at := slices.IndexFunc(a.requests, func(c *routerRequest[R]) bool { return c.usage == router })
		if at >= 0 {
			next = currentUsage{openCalls: usage.Open + a.requests[at].reserved, weight: max(1, a.requests[at].Flows), waits: true}
		}
		l.update(&router.usageRecord, next, now)
		if router.waits && router.startJitter > 0 && usage.Last > 0 {
			router.used = max(router.used, l.minUsedAtStart+router.startJitter*usage.Last.Seconds()/float64(router.weight))
			router.startJitter = 0
		}
	}
	l.routers = slices.DeleteFunc(l.routers, func(router *routerUsage[R]) bool {
		return l.weight == 0 || l.canForget(&router.usageRecord)
	})
}

// TracksUsage reports whether the callee is shared by running time, and some router had waiting or running calls at the last
// update. The arbiter should be kept while this is true, because discarding it loses the record of each router's usage.
func (a *Arbiter[R]) TracksUsage() bool { return a.usage != nil && a.usage.weight > 0 }

func (t *routerUsageTable[R]) recordFor(from R) *routerUsage[R] {
	for _, router := range t.routers {
		if router.from == from {
			return router
		}
	}
	added := &routerUsage[R]{from: from}
	t.routers = append(t.routers, added)
	return added
}

// precedesByTime reports whether the router of a.requests[i] may send its next call before that of a.requests[j], when they
// share the callee by time. free is the capacity to distribute, in calls, and parts holds how much of it each router has
// received already.
//
// Routers have different weights, so each router's number of calls is compared with its quota, which is its weighted share
// of the callee's capacity. Used time decides among the routers that are less than one call below their quota.
func (a *Arbiter[R]) precedesByTime(i, j, free int, parts []int) bool {
	places := free
	weight := 0
	for _, c := range a.requests {
		places += c.usage.openCalls
		weight += c.usage.weight
	}
	rank := func(at int) (class int, level float64) {
		router := a.requests[at].usage
		held := router.openCalls + parts[at]
		quota := float64(places) * float64(router.weight) / float64(weight)
		switch {
		case float64(held+1) <= quota:
			return 0, float64(held) / quota
		case float64(held) < quota:
			return 1, router.used
		}
		return 2, float64(held) / quota
	}
	classI, levelI := rank(i)
	classJ, levelJ := rank(j)
	return cmp.Or(cmp.Compare(classI, classJ), cmp.Compare(levelI, levelJ)) < 0
}

// chargeTime counts the calls that the router of c was just allowed to send as running. So they add to the router's used
// time from now on, although they have yet to arrive.
func (a *Arbiter[R]) chargeTime(c *routerRequest[R]) {
	c.usage.openCalls += c.reserved
	a.usage.recordServed(&c.usage.usageRecord)
}
