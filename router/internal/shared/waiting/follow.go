package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// With the policies single, first and last, all calls of a lane wait for the same callee. A backlog that waits
// for concurrency is in no chain, so nothing in its calls depends on which callee that is. Its lanes therefore
// follow the active callee as a whole, also through the pause of a handover, and no call is visited.

// followsActive reports whether the lanes of a ticket can move, and change their reason, as a whole.
func (q *Queue) followsActive(t *ticket) bool {
	return !q.callees.Open() && !q.callees.AllDrained() && (t.reason == Limit || t.reason == Paused && t.backlog)
}

// followsNewerList reports whether the callee of a backlog is missing from a list that the queue has not adopted yet.
// The next refresh moves the backlog and ends the ticket. An arbiter's answer that the callee is gone must not come first,
// since it would route each call.
func (q *Queue) followsNewerList(t *ticket) bool {
	return q.followsActive(t) && q.procedure.Callees().FindAt(t.callee.Member, t.callee.Stamp) == nil
}

// mayPassPause reports whether some calls may be delivered to a paused callee, so that each has to be visited.
func (q *Queue) mayPassPause(callee *registry.Entry) bool {
	return q.m.router.Calling(callee) || q.m.router.TakesCallbacks(q.callees, callee)
}

// followActive moves each backlog to the ticket of the callee that gets its calls now. It runs before
// refreshTickets, which would route the calls of a callee that is gone one by one.
func (q *Queue) followActive() {
	if q.callees.Open() {
		return
	}
	for _, t := range slices.Clone(q.tickets) {
		if !q.followsActive(t) {
			continue
		}
		var began *ticket
		for _, l := range slices.Clone(t.lanes) {
			to := q.follow(l, t, began)
			if to == nil {
				q.reroute(l)
			} else {
				began = to
			}
		}
	}
}

// follow moves a lane of a ticket to that of its callee, and returns that one. It returns nil if the calls have to be
// routed instead. began is the ticket to which the previous lane has moved, or nil.
func (q *Queue) follow(l *lane, from, began *ticket) *ticket {
	callee := l.first().Request.SoleCallee(q.callees)
	if callee == nil {
		return nil
	}
	why := Limit
	if q.m.router.Paused(q.procedure, q.callees, callee) {
		why = Paused
	}
	if why == Paused && q.mayPassPause(callee) {
		return nil
	}
	to := q.byStamp[callee.Stamp]
	// Lanes that are there already may have the same class, and their calls may be in chains because of the ticket's
	// reason. A set has one lane for each class, and a ticket has one reason. Neither concerns lanes that came from the
	// same ticket.
	if to != nil && to != from && to != began && (to.reason == Gone || len(to.lanes) > 0) {
		return nil
	}
	to = q.takeTicket(callee, why)
	if to != from {
		l.moveTo(&to.lanes)
		q.assignLane(l, to)
		q.schedule(to)
	}
	if to.reason != why {
		q.noteReason(to, why)
		q.schedule(to)
	}
	to.backlog = why == Paused
	return to
}
