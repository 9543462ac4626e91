package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A call with a key waits for the callee that has the highest hash weight for that key, among the healthy callees if there
// are any. So a call that waits for a healthy callee moves only if a newly eligible callee has a higher weight. When a
// callee leaves, only its own calls move. When a callee joins, each call is compared with that callee alone.

// healthy reports whether e is reachable and in service, as of the last refresh. Selection by key prefers such callees.
func (q *Queue) healthy(e *registry.Entry) bool {
	s := e.Standing()
	return slices.Contains(q.healthyMembers, e.Member) && e.EjectedUntil == 0 && !s.Left && !s.Unreachable && !s.Drained &&
		q.BlockedReason(e.Stamp) != Gone
}

// noteHealthyMembers records which of the callees' routers are up and not draining.
func (q *Queue) noteHealthyMembers() {
	q.healthyMembers = q.healthyMembers[:0]
	for _, m := range q.members {
		if m.Up.Load() && !m.Draining.Load() {
			q.healthyMembers = append(q.healthyMembers, m)
		}
	}
}

// newCandidates returns the callees in list to which waiting calls may have to move, when callees are selected by hashing a
// key of the call. These callees are new, were unhealthy, or have a changed instance hash, which is the other input of the
// selection. It must be called before list becomes the queue's callee list.
func (q *Queue) newCandidates(list *registry.CalleeList) []*registry.Entry {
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

// keyedCallsCanStay reports whether the calls whose routing keys selected the callee t can keep waiting for it after the
// callees have changed. If so, it is enough to check whether a key prefers one of the newly eligible callees in candidates.
func (q *Queue) keyedCallsCanStay(t *blockedCallee, candidates []*registry.Entry) bool {
	return q.boundUntil.IsZero() && t.reason != Paused && q.healthy(t.callee) && !slices.Contains(candidates, t.callee)
}

// revalidateKeys reroutes the calls whose callee may have changed, for a procedure that selects callees by key.
func (q *Queue) revalidateKeys(candidates []*registry.Entry) {
	q.rerouteSet(&q.awaitingEarlierCall)
	for _, t := range q.blocked {
		switch {
		case len(t.subQueues) == 0:
		case !q.keyedCallsCanStay(t, candidates):
			q.rerouteSet(&t.subQueues)
		case len(candidates) > 0:
			q.rerouteMovedKeys(t, candidates)
		}
	}
	q.revalidateAnyCalleeWaits()
}

// rerouteMovedKeys marks a call that waits for the callee t to be routed again, if its selection key prefers one of the
// newly eligible callees in candidates.
func (q *Queue) rerouteMovedKeys(t *blockedCallee, candidates []*registry.Entry) {
	moves := func(c *Call) bool {
		return slices.ContainsFunc(candidates, func(e *registry.Entry) bool { return c.Request.KeyPrefers(e, t.callee) })
	}
	for _, l := range slices.Clone(t.subQueues) {
		part := l.split(moves)
		if part != nil {
			q.reroute(part)
		}
	}
}
