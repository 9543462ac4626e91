package oracle

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/judge"
)

// This file has the known faults of the previous release, which a run with both releases must not blame on this one.
// None of them applies to a run of this release alone. Review them when the previous release changes.

// previousMayReorder reports whether a router of the previous release may have let later calls overtake an invocation.
func (r *run) previousMayReorder(seen *judge.Invocation) bool {
	c := callOf(seen.Call)
	reg := seen.Registration.Of.(*registration)
	underWay := span{c.life.from, seen.Life.From}
	// It lets a call to the caller's own session pass the pause of a drain while an earlier one waits for room.
	passesPause := reg.callee == c.from && c.procedure.concurrency > 0 && r.draining(c.from, underWay)
	// It sends calls to a new owner while the former one returns an earlier call.
	ownerChanges := slices.ContainsFunc(r.outages, func(o *outage) bool {
		return span{o.from, o.settled + slack}.overlaps(around(c.life.from, transit))
	})
	// As the owner, it returns one call for lack of a callee and deals the next. Clients cannot see which router that is.
	ownerLags := r.mixed && r.meetsFirstCallee(c, reg)
	return c.from.previous && (passesPause || ownerChanges) || ownerLags
}

// previousMayOmitCaller reports whether a router of the previous release may have sent a call to the owner
// without the identity of its caller, because it knew no callee.
func (r *run) previousMayOmitCaller(inv *invocation) bool {
	c := inv.call
	underWay := span{c.life.from, inv.life.from}
	return c.from.previous && (r.broken(underWay) || !r.hadCallee(c.procedure, underWay))
}

// meetsFirstCallee reports whether a call was made while the first callee of its procedure registered, so that the owner
// and the caller's router may have had different lists.
func (r *run) meetsFirstCallee(c *call, reg *registration) bool {
	registering := span{reg.requested - transit, reg.life.from}
	return registering.has(c.life.from) && !r.hadCallee(c.procedure, span{c.life.from, c.life.from + transit})
}

// hadCallee reports whether one callee of a procedure was registered during all of a span.
func (r *run) hadCallee(p *procedure, when span) bool {
	return slices.ContainsFunc(r.registrations[p], func(reg *registration) bool {
		return reg.life.from < when.from && reg.life.to > when.to
	})
}
