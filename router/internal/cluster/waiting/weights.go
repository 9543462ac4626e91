package waiting

import (
	"slices"
	"time"
)

// With queue.fairness, a callee's capacity is divided among the routers in proportion to their waiting groups of callers, by
// stride scheduling (Waldspurger and Weihl, 1995). Virtual time is counted in rounds, in each of which every group has one
// turn. Each router's next call is due at some virtual time, and free capacity goes to the router that is due first.
//
// A router that begins to wait starts at a random point of its stride. Otherwise all callees of a large pool would serve the
// same router at the same time, and a router with few groups would get nothing for the duration of many calls.

// jitterSteps is the number of distinct random offsets at which a newly waiting router can begin in stride scheduling.
const jitterSteps = 1 << 16

// stride returns the virtual time by which one call postpones the router's next turn: 1 divided by its number of waiting
// groups of callers.
func (r *routerRequest[R]) stride() float64 { return 1 / float64(max(1, r.Flows)) }

// sharesByFlows reports whether routers are served in proportion to their number of waiting fairness groups, and not by the
// age of their calls.
func (a *Arbiter[R]) sharesByFlows() bool {
	return slices.ContainsFunc(a.requests, func(c *routerRequest[R]) bool { return c.Flows > 0 })
}

// setDue sets the virtual time at which a router's next call is due in stride scheduling. c is the router's new request to
// send calls, and previous is the request that c replaces, or nil.
func (a *Arbiter[R]) setDue(c, previous *routerRequest[R]) {
	strides := 0.0
	switch {
	case previous != nil:
		strides = (previous.due - a.virtualTime) / previous.stride()
	case c.Flows > 0 && a.Random != nil:
		strides = float64(a.Random(jitterSteps)) / jitterSteps
	}
	c.due = a.virtualTime + strides*c.stride()
}

// divideCapacity distributes the callee's free capacity, counted in calls, among the waiting routers. It returns each
// router's part, in the order of a.requests.
//
// A router that was allowed to send calls, and has not yet asked again, gets a part too. That part stays unused until the
// router asks. Otherwise, if calls are short, the router with the lowest latency would get the capacity, whatever its
// weight.
func (a *Arbiter[R]) divideCapacity(free int, now time.Time) []int {
	parts := make([]int, len(a.requests))
	due := func(i int) float64 { return a.requests[i].due + float64(parts[i])*a.requests[i].stride() }
	precedes := func(i, j int) bool {
		if a.usage != nil {
			return a.precedesByTime(i, j, free, parts)
		}
		return due(i) < due(j)
	}
	for range min(free, DefaultCallsPerStep) {
		next := -1
		for i, c := range a.requests {
			if parts[i] < c.demand(now) && (next < 0 || precedes(i, next)) {
				next = i
			}
		}
		if next < 0 {
			break
		}
		parts[next]++
	}
	return parts
}

// demand returns how many more calls the router could send if the callee had capacity. It returns 0 if the router was
// allowed to send calls at least PollInterval ago, and has not asked again since.
func (r *routerRequest[R]) demand(now time.Time) int {
	if !r.credited {
		return 2*r.Calls + extraCreditCalls
	}
	creditedAt := r.expires.Add(-creditTTL)
	if now.Sub(creditedAt) >= PollInterval {
		return 0
	}
	return r.Calls - r.reservedCapacity()
}

// advanceDue moves a router back in the weighted round-robin order for the callee, in proportion to the number of calls that
// it was just allowed to send.
func (a *Arbiter[R]) advanceDue(c *routerRequest[R]) {
	calls := min(c.reserved, c.Calls)
	a.virtualTime = max(a.virtualTime, c.due+float64(calls-1)*c.stride())
	c.due += float64(calls) * c.stride()
}
