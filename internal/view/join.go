package view

import (
	"cmp"
	"net/url"
	"time"
)

// SameCallWindow is the largest difference between the end times that the caller's and the callee's router may record for
// one call. Matching by the call's identifier alone is not enough, since a restarted router reuses identifiers.
const SameCallWindow = 30 * time.Second

// DeliveriesQuery returns the query for GET /v1/deliveries that asks which callees received the latest calls in groups.
func DeliveriesQuery(groups []CallGroup) url.Values {
	query := url.Values{"ended": {"true"}}
	for i := range groups {
		for _, call := range groups[i].Latest {
			query["call"] = append(query["call"], call.LookupIDs...)
		}
	}
	return query
}

// FillInCallees fills in the callee and the running time of the latest calls in groups, from the routers' responses to
// DeliveriesQuery.
func FillInCallees(groups []CallGroup, answers map[string]*Deliveries) {
	for i := range groups {
		for j := range groups[i].Latest {
			groups[i].Latest[j].fillInCallee(answers)
			groups[i].Latest[j].markUnknownTimes(groups[i].Cause)
		}
	}
}

// fillInCallee fills in the call's callee and running time. It uses the last delivery, because a call may have been resent
// after its callee was lost.
func (c *EndedCall) fillInCallee(answers map[string]*Deliveries) {
	var last Delivery
	for router, deliveries := range answers {
		for _, name := range c.LookupIDs {
			delivery, found := (*deliveries)[name]
			if found && delivery.Ended.Sub(c.At).Abs() <= SameCallWindow && delivery.Ended.After(last.Ended) {
				last = delivery
				c.CalleeRouter = router
			}
		}
	}
	c.LookupIDs = nil
	c.Instance = cmp.Or(last.Instance, c.Instance)
	if c.RanSeconds == 0 {
		c.RanSeconds = min(last.RanSeconds, c.WaitedSeconds)
		c.WaitedSeconds -= c.RanSeconds
	}
}

// markUnknownTimes stores the call's duration in TookSeconds if it cannot be split into waiting and running time. That is so
// if the call may have run, but no callee's router has recorded it.
func (c *EndedCall) markUnknownTimes(cause Cause) {
	mayHaveRun := (cause == CauseLost || cause == CauseGivenUp || cause == CauseTimedOut) && !c.EndedWaiting
	if mayHaveRun && c.CalleeRouter == "" && c.RanSeconds == 0 {
		c.TookSeconds = c.WaitedSeconds
		c.WaitedSeconds = 0
	}
}
