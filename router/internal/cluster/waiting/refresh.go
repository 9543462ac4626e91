package waiting

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// routingState holds the callees and settings by which a queue's calls were last routed.
type routingState struct {
	// procedure is the queue's procedure in the registry, or nil if no callee has registered it. callees is its callee list,
	// and is never nil.
	procedure *registry.Procedure
	callees   *registry.CalleeList
	// members are the routers to which the callees are connected.
	members []*registry.Member
	// healthyMembers are the callees' routers that were up and not draining at the last refresh.
	healthyMembers []*registry.Member
	rules          routingSettings
	// availabilityHash is a hash of the routing inputs that can change without a new callee list, such as which routers are up.
	availabilityHash uint64
	// silent holds the callees that answered no ping at the last refresh.
	silent *registry.SilentSessions
	// invalid is true if the next refresh must route all calls again.
	invalid bool
	// changedAt is the time of the first Machine.CalleesChanged since the last refresh, or zero. It forces a refresh,
	// because a callee's status, such as drained or unreachable, can change without a new callee list, as in a WampService.
	changedAt time.Time
	// reachableSince is the time since which some callee has been reachable. It is zero if none is.
	reachableSince time.Time
	// collectedPattern is the pattern registration for which the queue last took over the waiting calls from the queues of
	// matching URIs.
	collectedPattern *registry.Procedure
}

// routingSettings holds the settings that affect the routing of waiting calls, apart from the callees. When they change, all calls are
// routed again.
type routingSettings struct {
	procedure          *registry.Procedure
	invoke             registry.Policy
	selection          registry.Selection
	waitForKeyedCallee bool
	needsMajority      bool
	minority           bool
	calleeInDoubt      bool
	traffic            registry.TrafficState
	queue              callsettings.Queue
}

// Procedure returns the procedure of the queue, or nil if it has no callees.
func (q *Queue) Procedure() *registry.Procedure { return q.procedure }

// Callees returns the callee list by which the queue routes its calls. If Request.Send finds a different list in the
// registry, it must return the reason CalleesChanged.
func (q *Queue) Callees() *registry.CalleeList { return q.callees }

// ReachesCallee reports whether the router of any callee can be reached.
func (q *Queue) ReachesCallee() bool { return !q.reachableSince.IsZero() }

// invalidate schedules all calls to be routed again.
func (q *Queue) invalidate() {
	q.invalid = true
	q.markDirty()
}

// refresh adopts the current callees, and reroutes the calls that may now be waiting for the wrong callee.
func (q *Queue) refresh() {
	m := q.m
	list := registry.NoCallees
	p, ok := m.table.Procedures.Get(q.ID)
	if ok {
		list = p.Callees()
	}
	q.followService(list)
	if !list.Served() {
		p = nil
		list = registry.NoCallees
	}
	if list != q.callees {
		q.members = list.Members()
	}
	if !q.boundUntil.IsZero() && !m.now.Before(q.boundUntil) {
		q.boundUntil = time.Time{}
		q.invalid = true
	}
	reach := q.hashAvailability(p, list)
	silent := m.table.Silent.Load()
	if !q.invalid && q.changedAt.IsZero() && list == q.callees && reach == q.availabilityHash && silent == q.silent {
		return
	}
	now := routingSettings{
		p, list.Invoke, list.Selection, list.KeyWaits, list.NeedsMajority, m.table.InMinority.Load(), m.table.ActiveCalleeInDoubt(list),
		list.TrafficState(silent), settingsOf(list.Pool),
	}
	all := q.invalid || now != q.rules
	var candidates []*registry.Entry
	byKey := list.Selection == registry.ByKey
	if byKey && !all {
		candidates = q.newCandidates(list)
	}
	q.procedure = p
	q.callees = list
	q.availabilityHash = reach
	q.silent = silent
	q.rules = now
	q.adoptPolicy(now.queue)
	q.invalid = false
	q.routingPass = 0
	q.setIndex(m.indexFor(q))
	q.updateReachable()
	q.changedAt = time.Time{}
	q.noteHealthyMembers()
	if !all {
		q.moveToActiveCallee()
	}
	q.refreshBlocked()
	q.endPauses()
	switch {
	case all:
		q.rerouteAll()
	case byKey:
		q.revalidateKeys(candidates)
	default:
		q.revalidate()
	}
	q.refreshOrderedCalls()
}

func (q *Queue) hashAvailability(p *registry.Procedure, list *registry.CalleeList) uint64 {
	const prime = 1099511628211 // the 64-bit prime of the FNV hash
	var hash uint64
	add := func(fact bool) {
		hash *= prime
		if fact {
			hash++
		}
	}
	add(q.m.table.InMinority.Load())
	add(q.m.table.ActiveCalleeInDoubt(list))
	for _, member := range q.members {
		add(member.Up.Load())
		add(member.Draining.Load())
		hash += member.LinkCount.Load() // calls may have passed over a callee whose link has been replaced since
	}
	if list.Held { // the active callee's term can expire, and a service's active instance can change
		target := list.Target()
		add(target != nil && q.m.router.Paused(p, list, target))
		if target != nil {
			hash ^= target.Stamp
		}
	}
	return hash
}

// revalidate reroutes the calls whose eligible callees may have changed. It leaves calls alone if any callee may receive
// them, or if their only callee is still the same.
func (q *Queue) revalidate() {
	q.rerouteSet(&q.awaitingEarlierCall)
	for _, t := range q.blocked {
		for _, l := range slices.Clone(t.subQueues) {
			if !q.stillWaitsFor(l, t) {
				q.reroute(l)
			}
		}
	}
	q.revalidateAnyCalleeWaits()
}

// revalidateAnyCalleeWaits checks the calls that wait for capacity at any of several callees. It routes them again if the
// current callees no longer allow that.
func (q *Queue) revalidateAnyCalleeWaits() {
	for _, l := range slices.Clone(q.awaitingAnyCallee) {
		if !q.keepAwaitingAnyCallee(l) {
			q.reroute(l)
		}
	}
}

// stillWaitsFor reports whether t is still the only callee that may receive the calls of the sub-queue l. It returns false
// for random and roundrobin. There each call is tied to its callee separately, for example by its key, so checking the first
// call is not enough.
func (q *Queue) stillWaitsFor(l *subQueue, t *blockedCallee) bool {
	if q.callees.Open() || l.first().Request.SoleCallee(q.callees) != t.callee {
		return false
	}
	return t.atLimitBeforePause || t.reason != Paused && !q.m.router.Paused(q.procedure, q.callees, t.callee)
}

// keepAwaitingAnyCallee reports whether the calls in l can keep waiting for the first eligible callee to have capacity. It requests
// capacity from new callees.
func (q *Queue) keepAwaitingAnyCallee(l *subQueue) bool {
	c := l.first()
	if c.orderedKey != (callerCalleeKey{}) {
		return false // the call is ordered with its caller's other calls to one particular callee
	}
	if len(q.callees.Entries) == 1 && q.BlockedReason(q.callees.Entries[0].Stamp) != Limit {
		return false // the call may have to stay in order with calls to the only callee's other procedures
	}
	return q.blockEligibleForClass(c, l.class, Limit)
}

// updateReachable records whether any callee is reachable. While none is, a call may wait only for its hold time. When the
// last callee goes, the time that calls have already waited for other reasons is marked as not counting toward their hold
// time.
func (q *Queue) updateReachable() {
	served := slices.ContainsFunc(q.members, func(m *registry.Member) bool { return m.Up.Load() })
	switch {
	case served && q.reachableSince.IsZero():
		q.reachableSince = cmp.Or(q.changedAt, q.m.now)
	case !served && !q.reachableSince.IsZero():
		for _, l := range slices.Concat(q.unrouted, q.unsorted) {
			for _, c := range l.calls {
				c.unroutedTime -= q.reachableFor(c)
				q.markHeld(c)
			}
		}
		q.reachableSince = time.Time{}
	}
}

// reachableFor returns for how long c has been in its current state while a callee could be reached.
func (q *Queue) reachableFor(c *Call) time.Duration {
	if q.reachableSince.IsZero() {
		return 0
	}
	return min(q.m.now.Sub(q.reachableSince), q.m.now.Sub(c.inStateSince()))
}
