package oracle

import "slices"

// mayStillWait reports whether a call may still have been waiting for its callee when a later call of another procedure or key
// arrived there. Otherwise both were released together, or the later one was made after the release, so P7 demands their order.
func (r *run) mayStillWait(earlier, later *call) bool {
	inv := earlier.invocations[len(earlier.invocations)-1]
	overtaking := later.invocations[len(later.invocations)-1]
	between := span{overtaking.life.from, inv.life.from}
	switch {
	case earlier.procedure.concurrency > 0, inv.callee.stalls.overlaps(span{earlier.life.from, inv.life.from}.widen(slack)):
		return true
	case r.draining(inv.callee, between):
		return true // a stopping router pauses its callees, and returns the calls that are on their way to them
	case r.hadOtherCallee(inv, between), r.hadOtherCallee(overtaking, between):
		return true // a call that may go to several callees is ordered only with the calls of its procedure
	case r.awaitsRotation(earlier, between) && (overtaking.life.from-later.life.from < transit || between.to-between.from > transit):
		return true // the later call has not waited, or was released well before
	case earlier.procedure.failover: // the callee is elected after REGISTERED
		return inv.registration.life.from+slack >= later.life.from || r.broken(between)
	case inv.requested == overtaking.requested:
		return inv.registration.life.from >= overtaking.life.from
	}
	return inv.registration.life.from >= later.life.from
}

// hadOtherCallee reports whether routers may have known another callee of an invocation's procedure within a span.
func (r *run) hadOtherCallee(inv *invocation, when span) bool {
	return slices.ContainsFunc(r.registrations[inv.procedure], func(other *registration) bool {
		return other != inv.registration && span{other.requested, other.life.to}.overlaps(when.widen(slack))
	})
}

// awaitsRotation reports whether a call needs a router to choose its callee, and that may be a killed router which was not yet
// replaced within a span.
func (r *run) awaitsRotation(c *call, when span) bool {
	p := c.procedure
	chosenByKey := p.selection == "Key" && c.key != ""
	rotates := p.invoke == "roundrobin" && !p.localRotation || p.selection == "LeastBusy"
	return rotates && !chosenByKey && c.named == nil && r.awaitsReplacement(when)
}
