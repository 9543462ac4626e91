package view

import (
	"net/url"
	"time"
)

// sameCall is how far apart the caller's and the callee's router may have recorded the end of one call. A router that
// has restarted uses the same names again.
const sameCall = 30 * time.Second

// DeliveriesQuery returns the query of GET /v1/deliveries that asks which callees had the calls of groups.
func DeliveriesQuery(groups []CallGroup) url.Values {
	query := url.Values{"ended": {"true"}}
	for i := range groups {
		for _, call := range groups[i].Latest {
			query["call"] = append(query["call"], call.Names...)
		}
	}
	return query
}

// NameCallees adds the instances and their times to the calls of groups, from the routers' answers to DeliveriesQuery.
func NameCallees(groups []CallGroup, answers map[string]*Deliveries) {
	for i := range groups {
		for j := range groups[i].Latest {
			groups[i].Latest[j].nameCallee(answers)
		}
	}
}

// nameCallee uses the last delivery: a call may have been sent again after its callee was lost.
func (c *EndedCall) nameCallee(answers map[string]*Deliveries) {
	var last Delivery
	for router, deliveries := range answers {
		for _, name := range c.Names {
			delivery, found := (*deliveries)[name]
			if found && delivery.Ended.Sub(c.At).Abs() <= sameCall && delivery.Ended.After(last.Ended) {
				last = delivery
				c.CalleeRouter = router
			}
		}
	}
	c.Names = nil
	c.Instance = last.Instance
	if c.RanSeconds == 0 {
		c.RanSeconds = min(last.RanSeconds, c.WaitedSeconds)
		c.WaitedSeconds -= c.RanSeconds
	}
}
