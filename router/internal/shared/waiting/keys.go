package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A call with a key waits for the callee that has the highest weight for that key, among the healthy ones if
// there are any. So a call that waits for a healthy callee has another one only if a callee that could not be
// chosen before has a higher weight. When a callee leaves, only its own calls move. When one joins, each
// call is compared with that one alone.

// healthy reports whether a callee is among those that a key prefers, as of the last refresh.
func (q *Queue) healthy(e *registry.Entry) bool {
	s := e.Standing()
	return slices.Contains(q.healthyMembers, e.Member) && e.EjectedUntil == 0 && !s.Left && !s.Unreachable && !s.Drained &&
		q.Blocked(e.Stamp) != Gone
}

// noteHealthyMembers sets routes.healthyMembers.
func (q *Queue) noteHealthyMembers() {
	q.healthyMembers = q.healthyMembers[:0]
	for _, m := range q.members {
		if m.Up.Load() && !m.Draining.Load() {
			q.healthyMembers = append(q.healthyMembers, m)
		}
	}
}

// challengers returns the callees of a new list that may win keys from healthy callees. It must be called before
// the queue adopts the list.
func (q *Queue) challengers(list *registry.CalleeList) []*registry.Entry {
	var found []*registry.Entry
	for i := range list.Entries {
		e := &list.Entries[i]
		before := q.callees.FindAt(e.Member, e.Stamp)
		if before == nil || !q.healthy(before) || before.Standing().Identity != e.Standing().Identity {
			found = append(found, e)
		}
	}
	return found
}

// keepsKeys reports whether only challengers can take calls out of the lanes of a ticket.
func (q *Queue) keepsKeys(t *ticket, challengers []*registry.Entry) bool {
	return q.boundUntil.IsZero() && t.reason != Paused && q.healthy(t.callee) && !slices.Contains(challengers, t.callee)
}

// revalidateKeys is revalidate for a procedure that selects by key.
func (q *Queue) revalidateKeys(challengers []*registry.Entry) {
	q.rerouteSet(&q.behind)
	for _, t := range q.tickets {
		switch {
		case len(t.lanes) == 0:
		case !q.keepsKeys(t, challengers):
			q.rerouteSet(&t.lanes)
		case len(challengers) > 0:
			q.rerouteChallenged(t, challengers)
		}
	}
	q.revalidateShared()
}

// rerouteChallenged moves those calls of a ticket to ForCallee whose keys prefer a challenger.
func (q *Queue) rerouteChallenged(t *ticket, challengers []*registry.Entry) {
	challenged := func(c *Call) bool {
		return slices.ContainsFunc(challengers, func(e *registry.Entry) bool { return c.Request.KeyPrefers(e, t.callee) })
	}
	for _, l := range slices.Clone(t.lanes) {
		part := l.split(challenged)
		if part != nil {
			q.reroute(part)
		}
	}
}
