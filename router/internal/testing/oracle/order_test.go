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
	case r.during(span{earlier.life.from, inv.life.from}, pause, split) && !waitedForSameRouter(earlier, later):
		return true
	case r.draining(inv.callee, between):
		return true // a stopping router pauses its callees, and returns the calls that are on their way to them
	case r.hadOtherCallee(inv, between), r.hadOtherCallee(overtaking, between):
		return true // a call that may go to several callees is ordered only with the calls of its procedure
	case r.awaitsRotation(earlier, between) && later.needsRotation() && later.procedure != earlier.procedure:
		return true // the rotations of a killed router move to different routers, each at its own time
	case r.awaitsRotation(earlier, between) && (overtaking.life.from-later.life.from < transit || between.to-between.from > transit):
		return true // the later call has not waited, or was released well before
	case earlier.procedure.failover: // the callee is elected after REGISTERED
		return inv.registration.life.from+slack >= later.life.from || r.broken(between)
	case inv.requested == overtaking.requested:
		return inv.registration.life.from >= overtaking.life.from
	}
	return inv.registration.life.from >= later.life.from
}

// overtakenAfterOutage reports whether a later call that the end of an outage has released together with c arrived before it. The
// judge names only the latest call that has overtaken c, and that one has often hardly waited.
func (r *run) overtakenAfterOutage(c *call) bool {
	inv := c.invocations[len(c.invocations)-1]
	if !r.during(span{c.life.from, inv.life.from}, pause, split) {
		return false
	}
	return slices.ContainsFunc(r.invocations[:slices.Index(r.invocations, inv)], func(before *invocation) bool {
		later := before.call
		overtook := before.callee == inv.callee && later.from == c.from && later.id > c.id && len(later.invocations) == 1
		return overtook && waitedForSameRouter(c, later) && !r.mayStillWait(c, later)
	})
}

// waitedForSameRouter reports whether the later call has waited too, and an outage holds up both calls alike, so that its end releases
// them together.
func waitedForSameRouter(earlier, later *call) bool {
	a, b := earlier.procedure, later.procedure
	waited := later.invocations[0].life.from - later.life.from
	return a.invoke == b.invoke && !a.failover && !b.failover && waited > slack
}

// hasOnePath reports whether the calls of a procedure pass no router that chooses their callee, and can have gone to only one callee.
// No outage excuses a wrong order of such calls.
func (r *run) hasOnePath(p *procedure) bool { return !p.shared() && len(r.calleesOf(p)) == 1 }

// hadOtherCallee reports whether routers may have known another callee of an invocation's procedure within a span.
func (r *run) hadOtherCallee(inv *invocation, when span) bool {
	return slices.ContainsFunc(r.registrations[inv.procedure], func(other *registration) bool {
		return other != inv.registration && span{other.requested, other.life.to}.overlaps(when.widen(slack))
	})
}

// awaitsRotation reports whether a call needs a router to choose its callee, and that may be a killed router which was not yet
// replaced within a span.
func (r *run) awaitsRotation(c *call, when span) bool {
	return c.needsRotation() && r.awaitsReplacement(when)
}

// needsRotation reports whether the callee of c is chosen by one router for the whole cluster.
func (c *call) needsRotation() bool {
	p := c.procedure
	chosenByKey := p.selection == "Key" && c.key != ""
	rotates := p.invoke == "roundrobin" && !p.localRotation || p.selection == "LeastBusy"
	return rotates && !chosenByKey && c.named == nil
}

// passedMovingRotation reports whether the earlier call may have been returned because its rotation had just moved to another
// router, and the later call had left by then on another path. P7 allows that. Calls of the same rotation are returned together,
// so they must keep their order.
func (r *run) passedMovingRotation(earlier, later *call) bool {
	sameRotation := later.procedure == earlier.procedure && later.needsRotation()
	return earlier.needsRotation() && !sameRotation && later.life.from-earlier.life.from < transit &&
		r.rotationsMayMove(around(earlier.life.from, transit))
}

// rotationsMayMove reports whether a router may have given up its rotations at the start of a drain, or have taken them back after
// a restart, within a span.
func (r *run) rotationsMayMove(when span) bool {
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		switch o.kind {
		case drain:
			return when.has(o.from) || span{o.to, o.settled}.overlaps(when)
		case kill:
			return span{o.from + o.lasts, o.settled}.overlaps(when)
		}
		return false
	})
}
