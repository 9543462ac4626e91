package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A call is held while its procedure has no reachable callee, or its callee is paused. A held call delays no call of another
// procedure, because the hold may last long, and a handover may be waiting for a nested call.
//
// One event, such as the end of a handover, can release the calls of many queues. Those calls join the ordered lists of
// callorder.go as they are routed. So no queue may send a released call before the other queues have routed theirs:
//
//  1. A released call needs a credit if its caller has calls in several queues (Queue.orderReleased). The callee's router
//     gives none while it is still answering the REGISTERs that the callee has sent together.
//  2. Before a queue spends a credit, it wakes the other queues of its service, and lets all scheduled queues go first
//     (Queue.postponeCredit). At the end of an outage, the first queue that notices it wakes the others (Machine.wakeUnreachable).
//  3. The calls that follow in an ordered list use up the rest of the credit's bytes. Otherwise each change of procedure
//     would cost a round trip for another credit. They go straight to the callee. On the path through a procedure's owner, they
//     could arrive before their router has returned that credit, and be refused while later calls pass.

// releaseState is a queue's state for ordering its released calls with those of other queues.
type releaseState struct {
	// releasesCalls is true once any call in the queue has been held.
	releasesCalls bool
	// foundUnreachable is true if a call, or one that it waits for, has found no reachable callee since Machine.wakeUnreachable.
	foundUnreachable bool
	// awaitsFirstCredit is true from when a call is held until the queue has sent a call with a credit.
	awaitsFirstCredit bool
	// creditedStamp identifies the registration that got the queue's latest call with a credit. It is 0 if a later call has been
	// sent that neither had nor shared one.
	creditedStamp uint64
	// bypassedTo is the router to which calls that shared a credit went past their procedure's owner. It is nil once a probe has
	// followed them.
	bypassedTo *registry.Member
	// bypassedBy has the callers of those calls. Only their later calls wait for the probe, or each call of another caller would
	// interrupt the release for a round trip.
	bypassedBy map[*Caller]bool
	// service lists the queue as service.queues[serviceIndex]. It is nil unless a service elects the procedure's callee.
	service      *serviceQueues
	serviceIndex int
}

// serviceQueues lists the queues of the procedures that have the active instance of one service as their callee.
type serviceQueues struct {
	key registry.ProcedureKey
	// queues is never empty.
	queues []*Queue
	// wokenInTerm is the term of the active instance for which all queues were last woken, and wokenAt is when.
	wokenInTerm uint64
	wokenAt     time.Time
	// wokenInPause is true if the registry still showed that instance as paused then, so that the queues released nothing.
	wokenInPause bool
	// foundPause is true if one of the queues has found its callee paused since wokenAt.
	foundPause bool
}

// noteQueue records that a call of the session has entered q. It does nothing if c is nil.
func (c *Caller) noteQueue(q *Queue) {
	if c == nil {
		return
	}
	c.spansQueues = c.Waiting.Load() > 1 && (c.spansQueues || c.lastQueue != q)
	c.lastQueue = q
}

// markHeld records that the call c is held in q.
func (q *Queue) markHeld(c *Call) {
	c.wasHeld = true
	q.releasesCalls = true
	q.awaitsFirstCredit = true
}

// AwaitsFirstCredit reports whether the queue has sent no call with a credit since it last held one.
func (q *Queue) AwaitsFirstCredit() bool { return q.awaitsFirstCredit }

// mayBeReleasedWithOthers reports whether c was held, and its caller may have such calls in other queues.
func (c *Call) mayBeReleasedWithOthers() bool {
	return c.wasHeld && c.Caller != nil && c.Caller.spansQueues
}

// onlyJoinsOrder reports whether c is a released call that routing would not send, because its only callee is busy. Such a call
// is routed while its queue waits for a probe, or its caller's calls in other queues would not wait for it.
func (q *Queue) onlyJoinsOrder(c *Call) bool {
	if !c.mayBeReleasedWithOthers() || c.Request.Resolve() != q.Key {
		return false
	}
	callee := q.calleeForOrdering(c)
	return callee != nil && q.BlockedReason(callee.Stamp) == Busy && !q.m.router.TakesCallbacks(q.callees, callee)
}

// orderReleased decides whether a released call needs a credit. c must be the next call of its caller to its sole callee.
func (q *Queue) orderReleased(c *Call, callee *registry.Entry) {
	calls := q.m.ordered[c.orderedKey]
	hasBytes := calls != nil && calls.creditBytes != nil && *calls.creditBytes >= c.Size
	// The first call that bypasses a procedure's owner needs its own credit. Only then does it wait for the calls that are still
	// on the owner's path, and move the rotation.
	isFirstBypass := q.creditedStamp != callee.Stamp && c.Request.OwnerChoosesCallee(q.callees)
	c.sharesCredit = hasBytes && !isFirstBypass && !q.foundUnreachable
	c.needsCredit = !c.sharesCredit
	if c.sharesCredit {
		*calls.creditBytes -= c.Size
	}
}

// noteUncreditedSend records that c was sent without a credit of its own. sole is its only possible callee, or nil.
func (q *Queue) noteUncreditedSend(c *Call, sole *registry.Entry, bypassesOwner bool) {
	switch {
	case !c.sharesCredit:
		q.creditedStamp = 0
	case bypassesOwner && sole.Member != q.m.self:
		q.bypassedTo = sole.Member
		if q.bypassedBy == nil {
			q.bypassedBy = map[*Caller]bool{}
		}
		q.bypassedBy[c.Caller] = true
	}
}

// probeBypass makes the queue wait for the calls that went past their procedure's owner, and reports whether there are any. No
// capacity is reserved for them, so a later call on the owner's path could take it, and get them refused.
func (q *Queue) probeBypass() bool {
	to := q.bypassedTo
	if to == nil {
		return false
	}
	q.bypassedTo = nil
	q.bypassedBy = nil
	q.probePaths([]Path{{to, to}})
	q.markDirty()
	return true
}

// shareCredit lets the released calls that are ordered behind c use the bytes that are left of the credit for c.
func (m *Machine) shareCredit(c *Call, bytesLeft *int) {
	calls := m.ordered[c.orderedKey]
	if calls != nil {
		calls.creditBytes = bytesLeft
	}
}

// hasSoleCallee reports whether all calls of the queue go to one callee.
func (q *Queue) hasSoleCallee() bool { return !q.callees.Open() || len(q.callees.Entries) == 1 }

// holdsForPause reports whether the calls for t are held by a pause, and will be ordered across procedures when it ends.
func (q *Queue) holdsForPause(t *blockedCallee) bool {
	return t.reason == Paused && !t.atLimitBeforePause && q.hasSoleCallee()
}

// endPauses releases the calls for each callee that the registry no longer shows as paused. If the callee's router disagrees,
// it corrects the reason.
func (q *Queue) endPauses() {
	for _, t := range q.blocked {
		if q.holdsForPause(t) && !q.m.router.Paused(q.procedure, q.callees, t.callee) {
			t.granted = max(t.granted, t.earlyCredit)
			t.spendAtAdvance = 0 // the other queues may have had their turn during the pause
			q.setReason(t, Busy)
			q.schedule(t)
		}
	}
}

// setAsideEarlyCredit keeps a credit from being spent while the registry still shows its callee as paused, because the other
// queues cannot release their calls yet. It reports whether it did.
func (q *Queue) setAsideEarlyCredit(t *blockedCallee) bool {
	if t.granted == 0 || !q.holdsForPause(t) {
		return false
	}
	// With held calls, postponeCredit has made the queue read the registry. If the pause has ended since, the other queues have
	// not seen that.
	if !q.releasesCalls && !q.m.router.Paused(q.procedure, q.callees, t.callee) {
		return false
	}
	t.earlyCredit = t.granted
	t.granted = 0
	t.requestedAt = q.m.now
	return true
}

// postponeCredit reports whether other queues must route their released calls before q spends its credit for t. If so, it
// schedules q behind them.
func (q *Queue) postponeCredit(t *blockedCallee) bool {
	m := q.m
	if t.granted == 0 || !q.releasesCalls || t.reason == Limit || t.atLimitBeforePause {
		return false
	}
	if t.spendAtAdvance == 0 {
		if q.holdsForPause(t) {
			m.CalleesChanged(q.Key, m.now)
		}
		q.wakeService(t.callee)
		t.spendAtAdvance = m.advances + 1 + uint64(len(m.dirty))
	}
	if m.advances >= t.spendAtAdvance {
		return false
	}
	q.markDirty()
	return true
}

// wakeService makes all queues of q's service look at their callees again, unless they have done so for this term and found no
// pause since. A wake-up before the registry shows the end of the pause does not count. Their own notices of a new active
// instance can come later than q's credit.
//
// It does so at most once in PollInterval for a term. A queue whose pause the registry does not show takes each wake-up for the
// end of that pause, and so delays q's calls until its callee's router has answered. q then needs a new credit.
func (q *Queue) wakeService(callee *registry.Entry) {
	s := q.service
	if s == nil {
		return
	}
	paused := q.m.router.Paused(q.procedure, q.callees, callee)
	term := q.callees.Tenure(callee).Term
	if s.wokenInTerm == term && s.wokenInPause == paused && (!s.foundPause || q.m.now.Sub(s.wokenAt) < PollInterval) {
		return
	}
	s.wokenInTerm = term
	s.wokenInPause = paused
	s.wokenAt = q.m.now
	s.foundPause = false
	for _, other := range s.queues {
		q.m.CalleesChanged(other.Key, q.m.now)
	}
}

// wakeUnreachable schedules the queues whose callees were unreachable, because one of them reaches its callee again. No event
// announces that, and the others would notice it only at their next poll. The rests of earlier credits are void, since a call that
// used one would leave before those queues have routed theirs.
func (m *Machine) wakeUnreachable() {
	for _, calls := range m.ordered {
		calls.creditBytes = nil
	}
	for q := range m.Queues() {
		if q.foundUnreachable {
			q.foundUnreachable = false
			q.markDirty()
		}
	}
}

// followService lists q among the queues of the service that elects the active callee of list, if there is such a service.
func (q *Queue) followService(list *registry.CalleeList) {
	key, follows := list.Follows()
	if q.service != nil && q.service.key == key {
		return
	}
	q.leaveService()
	if !follows {
		return
	}
	q.service = q.m.services[key]
	if q.service == nil {
		q.service = &serviceQueues{key: key}
		q.m.services[key] = q.service
	}
	q.serviceIndex = len(q.service.queues)
	q.service.queues = append(q.service.queues, q)
}

// leaveService removes q from the queues of its service, if it has one.
func (q *Queue) leaveService() {
	s := q.service
	if s == nil {
		return
	}
	last := len(s.queues) - 1
	s.queues[q.serviceIndex] = s.queues[last]
	s.queues[q.serviceIndex].serviceIndex = q.serviceIndex
	s.queues[last] = nil
	s.queues = s.queues[:last]
	if last == 0 {
		delete(q.m.services, s.key)
	}
	q.service = nil
}
