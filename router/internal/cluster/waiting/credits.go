package waiting

import (
	"iter"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// blockedCallee is a queue's state for a callee that could not accept a call. While it exists, the queue sends calls to the
// callee only with a credit: a permission that it requests from the callee's router.
type blockedCallee struct {
	// callee points into the queue's current list of callees.
	callee *registry.Entry
	// index is the position in blockedSet.blocked, or -1 after the queue has stopped waiting for the callee.
	index  int
	reason Reason
	// occupancy says whether the callee is at its concurrency limit, as its router last reported, or else as derived from
	// reason. Queue.updateBlocked sets both fields.
	occupancy Occupancy
	// atLimitBeforePause is true if the callee is paused, and the calls waited at its concurrency limit before the pause. Such calls
	// are not ordered with calls of other procedures, so they can move to the next callee in bulk; see follow.go.
	atLimitBeforePause bool
	// subQueues holds the calls that wait for capacity at this callee and no other.
	subQueues subQueueSet
	// requestedAt is when the callee's router was last asked for permission to send calls, or zero if it never was.
	requestedAt time.Time
	// granted is how many calls may be sent under the latest permission from the callee's router.
	granted int
	// earlyCredit is the number of calls of a permission that came while the registry still showed the callee as paused, or 0.
	earlyCredit int
	// spendAtAdvance is the value of Machine.advances from which the latest permission may be used, or 0 if that is not
	// decided yet; see Queue.postponeCredit.
	spendAtAdvance uint64
	// oldestCallSince is when the oldest call began to wait, as last reported to the callee's router. Periodic repeats of a request do
	// not update it.
	oldestCallSince time.Time
	// returnedCredit is true if the last permission to send calls was given back unused, because the call for which it was
	// requested had ended meanwhile.
	returnedCredit bool
	// due is true if the queue's next run must send calls to this callee, or ask its router for permission to send. The
	// callee is then listed in blockedSet.due.
	due bool
}

// blockedSet holds the callees that could not accept a call. A queue sends them calls only with their routers' permission.
type blockedSet struct {
	// blocked lists the callees that could not accept a call, and byStamp indexes them by the unique ID of their
	// registration. The slice's fixed order keeps simulations reproducible.
	blocked []*blockedCallee
	byStamp map[uint64]*blockedCallee
	// atLimitCount is the number of callees in the set that are at their concurrency limit.
	atLimitCount int
	// due lists the callees that the next Machine.Step must handle: their routers have allowed calls to be sent, or must be
	// asked for that permission, perhaps again. So for each call that waits for permission, a request is either sent or
	// pending here.
	due []*blockedCallee
	// renewAt is when the queue next checks which of its requests to send calls must be repeated.
	renewAt time.Time
	// paused lists the callees in the set that are paused and are connected to this router.
	paused []*blockedCallee
	// fullyBlockedClass caches the last kind of call for which no eligible callee had capacity, so that the next such call
	// need not visit all callees again. It becomes nil when the queue stops waiting for a callee, or the callees change.
	fullyBlockedClass *Class
}

// BlockedReason returns why the queue waits for a callee, or 0 if calls may be sent without asking that callee's router first.
// stamp is the unique ID of the callee's registration.
func (q *Queue) BlockedReason(stamp uint64) Reason {
	t := q.byStamp[stamp]
	if t != nil {
		return t.reason
	}
	return 0
}

// BlockedCallees yields each callee in list for which the queue waits, as the unique ID of its registration, with the reason. It
// may also yield callees that are not in list.
func (q *Queue) BlockedCallees(list *registry.CalleeList) iter.Seq2[uint64, Reason] {
	return func(yield func(uint64, Reason) bool) {
		if len(list.Entries) < len(q.blocked) {
			for i := range list.Entries {
				t := q.byStamp[list.Entries[i].Stamp]
				if t != nil && !yield(t.callee.Stamp, t.reason) {
					return
				}
			}
			return
		}
		for _, t := range q.blocked {
			if !yield(t.callee.Stamp, t.reason) {
				return
			}
		}
	}
}

// HasBlocked reports whether the queue waits for any callee that could not accept a call.
func (q *Queue) HasBlocked() bool { return len(q.blocked) > 0 }

// AllBlockedAreAtLimit reports whether every callee for which the queue waits is at its concurrency limit.
func (q *Queue) AllBlockedAreAtLimit() bool { return q.atLimitCount == len(q.blocked) }

// Saturated reports whether all callees that could receive c are full, and similar calls already wait for any of them. If
// so, c has to wait too.
func (q *Queue) Saturated(c *Call) bool {
	return len(q.awaitingAnyCallee) > 0 && q.awaitingAnyCallee.find(c.class(q.callees)) != nil
}

// ApplyCredit applies the answer of a callee's router to a request to send calls. It returns false if the procedure has no queue
// that waits for that callee. The request must then be withdrawn, so that no capacity is reserved in vain.
func (m *Machine) ApplyCredit(key registry.ProcedureKey, stamp uint64, credit Credit) bool {
	q := m.queues[key]
	if q == nil || q.byStamp[stamp] == nil {
		return false
	}
	q.applyCredit(q.byStamp[stamp], credit)
	return true
}

func (q *Queue) applyCredit(t *blockedCallee, credit Credit) {
	switch {
	case credit.Calls > 0:
		t.granted = credit.Calls
		q.schedule(t)
	case credit.Reason == Gone && q.bulkMovePending(t):
		q.markDirty()
	case credit.Reason != 0:
		q.setReason(t, credit.Reason)
	}
	if credit.Occupancy != 0 && credit.Occupancy != t.occupancy {
		q.updateBlocked(t, t.reason, credit.Occupancy)
		q.markDirty()
	}
}

// schedule makes the next Machine.Step send the calls that the router of the callee t has allowed, and ask it for more.
func (q *Queue) schedule(t *blockedCallee) {
	if !t.due {
		t.due = true
		q.due = append(q.due, t)
	}
	q.markDirty()
}

// block marks callee as unable to accept calls, and returns the queue's state for it. If the callee was not marked yet,
// block schedules a request to its router for permission to send.
func (q *Queue) block(callee *registry.Entry, why Reason) *blockedCallee {
	t := q.byStamp[callee.Stamp]
	if t != nil {
		return t
	}
	if q.byStamp == nil {
		q.byStamp = map[uint64]*blockedCallee{}
	}
	t = &blockedCallee{callee: callee, index: len(q.blocked)}
	q.blocked = append(q.blocked, t)
	q.byStamp[callee.Stamp] = t
	q.needsProbe = true
	q.noteReason(t, why)
	q.schedule(t)
	return t
}

// blockEligible makes the queue request capacity from each callee that may receive c, and wait for it. It returns false if
// there is no such callee.
func (q *Queue) blockEligible(c *Call, why Reason) bool {
	return q.blockEligibleForClass(c, c.class(q.callees), why)
}

// blockEligibleForClass makes the queue request capacity from each callee that may receive calls of class, which is the
// class of c. It returns false if there is no such callee.
func (q *Queue) blockEligibleForClass(c *Call, class Class, why Reason) bool {
	if q.fullyBlockedClass != nil && *q.fullyBlockedClass == class {
		return true
	}
	found := false
	entries := q.callees.Group(class.Group).Entries
	for i := range entries {
		callee := q.callees.FindAt(entries[i].Member, entries[i].Stamp)
		if c.Request.IsEligible(q.callees, class, callee) && q.block(callee, why).reason != Gone {
			found = true
		}
	}
	if found {
		q.fullyBlockedClass = new(class)
	}
	return found
}

// isEligible reports whether the callee t is eligible for c, a call that is not tied to one callee.
func (q *Queue) isEligible(c *Call, t *blockedCallee) bool {
	return c.Request.IsEligible(q.callees, c.class(q.callees), t.callee)
}

// unblock stops waiting for the callee t. Calls that waited for that callee alone are routed again.
func (q *Queue) unblock(t *blockedCallee) {
	q.rerouteSet(&t.subQueues)
	last := len(q.blocked) - 1
	q.blocked[t.index] = q.blocked[last]
	q.blocked[t.index].index = t.index
	q.blocked[last] = nil
	q.blocked = q.blocked[:last]
	delete(q.byStamp, t.callee.Stamp)
	t.index = -1
	q.updateBlocked(t, t.reason, NotLimited)
	q.fullyBlockedClass = nil
	if t.reason == Limit {
		q.atLimitCount--
	}
	q.updatePausedList(t)
}

// refreshBlocked looks up each callee that the queue waits for in the new callee list. It stops waiting for callees that
// have left or whose router is down.
func (q *Queue) refreshBlocked() {
	q.fullyBlockedClass = nil
	for _, t := range slices.Backward(q.blocked) {
		callee := q.callees.FindAt(t.callee.Member, t.callee.Stamp)
		if callee == nil || !callee.Member.Up.Load() || t.reason == Gone {
			q.unblock(t)
		} else {
			t.callee = callee
		}
	}
}

// setReason records a new reason why the callee t accepts no calls. The reason determines whether its waiting calls may go
// to another callee.
func (q *Queue) setReason(t *blockedCallee, why Reason) {
	if t.reason == why {
		return
	}
	stays := q.canMoveInBulk(t) && (why == Limit || why == Paused && !q.mayBypassPause(t.callee))
	q.noteReason(t, why)
	t.atLimitBeforePause = stays && why == Paused
	if !stays {
		q.rerouteSet(&t.subQueues)
	}
	q.rerouteSet(&q.awaitingEarlierCall)
	if why == Paused && q.m.router.HasOutgoingCalls(t.callee) || len(q.callees.Entries) == 1 {
		q.rerouteSet(&q.awaitingAnyCallee) // a paused callee may accept some of these calls, and a sole callee must get them in order across procedures
	}
	if why == Gone {
		q.fullyBlockedClass = nil
		q.revalidate()
	}
	q.markDirty()
}

// noteReason records why the callee t accepts no calls, and updates the counts and lists that depend on that reason.
func (q *Queue) noteReason(t *blockedCallee, why Reason) {
	if t.reason == Limit {
		q.atLimitCount--
	}
	if why == Limit {
		q.atLimitCount++
	}
	if why == Paused && q.service != nil {
		q.service.foundPause = true
	}
	q.updateBlocked(t, why, t.occupancyAfter(why))
	q.updatePausedList(t)
}

// nextCallAndRequest returns the next call to send to the callee t, or nil, and a request for permission to send all calls that wait
// for t.
//
// Without fairness, the returned call is the first in sending order, but the request reports the age of the oldest call. If
// these are different calls for long, other routers starve. The callee's router sorts requests only by that age, so adding
// an offset to it would prioritize calls across routers. The offset must be constant for one call, because isCreditOutdated
// recognizes the call by its age. A newly queued call triggers no request: it is reported after the next permission, or when
// the request is repeated.
func (q *Queue) nextCallAndRequest(t *blockedCallee) (*Call, CreditRequest) {
	var first *Call
	ask := CreditRequest{Reason: t.reason}
	for l := range q.subQueuesFor(t) {
		ask.Calls += len(l.calls)
		ask.Bytes += l.bytes
		// Report the longest wait in any sub-queue. The next call to send need not be the oldest, because a call that is
		// delivered a second time goes to the front.
		ask.Waited = max(ask.Waited, q.m.now.Sub(l.first().Since))
		if first == nil || compare(l.first(), first) < 0 {
			first = l.first()
		}
	}
	if first == nil {
		return nil, CreditRequest{}
	}
	if q.isFair() {
		next, flows := q.nextTurn(t)
		ask.Flows = flows
		if !first.Redelivery { // a call that is delivered a second time stays first, regardless of fairness among callers
			first = next
		}
	}
	return first, ask
}

// subQueuesFor yields the sub-queues whose calls wait for capacity at the callee t, including those that could also use other
// callees.
func (q *Queue) subQueuesFor(t *blockedCallee) iter.Seq[*subQueue] {
	return func(yield func(*subQueue) bool) {
		for _, l := range t.subQueues {
			if !yield(l) {
				return
			}
		}
		for _, l := range q.awaitingAnyCallee {
			if l.first().Request.IsEligible(q.callees, l.class, t.callee) && !yield(l) {
				return
			}
		}
	}
}

// exchangeCredits sends the calls that the callees' routers have allowed, and the requests for more that are due. It returns
// false if the work budget of Machine.Step runs out first. It stops when calls were rerouted, since these may have to go
// first.
func (q *Queue) exchangeCredits() bool {
	q.scheduleRenewals()
	for len(q.due) > 0 && !q.rerouted {
		if q.m.workLeft <= 0 {
			return false
		}
		q.m.workLeft--
		t := q.due[0]
		if t.index >= 0 && q.postponeCredit(t) {
			break
		}
		q.due[0] = nil
		q.due = q.due[1:]
		t.due = false
		t.spendAtAdvance = 0
		if t.index >= 0 && !q.setAsideEarlyCredit(t) {
			q.exchangeCredit(t)
		}
	}
	return true
}

// scheduleRenewals schedules a repeat of each request to send calls that is at least RenewalInterval old, in case it was
// lost.
func (q *Queue) scheduleRenewals() {
	now := q.m.now
	if now.Before(q.renewAt) {
		return
	}
	q.renewAt = now.Add(PollInterval)
	for _, t := range q.blocked {
		if now.Sub(t.requestedAt) >= RenewalInterval {
			q.schedule(t)
		}
	}
}

func (q *Queue) exchangeCredit(t *blockedCallee) {
	fresh := t.requestedAt.IsZero()
	settles := fresh || t.granted > 0 || t.earlyCredit > 0
	t.earlyCredit = 0
	t.requestedAt = q.m.now
	if t.reason == Gone {
		t.granted = 0
		if !fresh && !settles { // the callee was reported gone but is still in the callee list, so try it again
			q.unblock(t)
			q.revalidate()
		}
		return
	}
	if t.granted > 0 {
		// Give the reserved capacity back to the callee's router if the call for which it was requested has ended. But never
		// do so twice in a row, or calls that time out one after the other could keep the callee idle.
		t.returnedCredit = !t.returnedCredit && q.isCreditOutdated(t)
	}
	if t.returnedCredit {
		t.granted = 0
	}
	q.spendCredit(t)
	_, ask := q.nextCallAndRequest(t)
	if fresh && ask.Calls == 0 {
		// No call waits for this callee, but it was full. Ask to send one call anyway, so that new calls skip the callee
		// until its router reports free capacity.
		ask = CreditRequest{Calls: 1, Reason: t.reason}
	}
	ask.ReleasesCredit = settles
	if q.HasPolicy() {
		ask.Occupancy = t.occupancy
	}
	if settles {
		t.oldestCallSince = q.m.now.Add(-ask.Waited)
	}
	q.applyCredit(t, q.m.router.RequestCredit(q.ID, t.callee.Member, t.callee.Stamp, ask))
	if ask.Calls == 0 && t.reason != Gone {
		q.unblock(t)
	}
}

// isCreditOutdated reports whether the callee t has reserved capacity for a call that has since ended in the queue, so that a much
// newer call would use it. Other routers may have older calls, so the callee's router has to decide again.
func (q *Queue) isCreditOutdated(t *blockedCallee) bool {
	if q.isFair() {
		return false // with queue fairness, the callee's capacity is not granted by the age of the waiting calls
	}
	if len(q.awaitingAnyCallee) > 0 && len(q.blocked) > 1 {
		return false // the call for which capacity was requested has probably just gone to another callee
	}
	first, ask := q.nextCallAndRequest(t)
	return first != nil && q.m.now.Add(-ask.Waited).Sub(t.oldestCallSince) > PollInterval
}

// spendCredit sends as many calls to the callee t as its router has allowed. The next CreditRequest returns any unused capacity to
// that router, which grants it anew.
func (q *Queue) spendCredit(t *blockedCallee) {
	left := t.granted
	t.granted = 0
	bytesLeft := new(CreditBytes)
	for ; left > 0 && (*bytesLeft == CreditBytes || q.m.workLeft > 0); q.m.workLeft-- {
		c, _ := q.nextCallAndRequest(t)
		if c == nil || *bytesLeft < CreditBytes && c.Size > *bytesLeft {
			return
		}
		// Make c wait for its caller's earlier calls of other procedures only if t is its only possible callee. Otherwise
		// later calls of this queue would overtake c while it waits. A routing key ties c to one callee, unless c is in
		// q.awaitingAnyCallee.
		keepsToKey := c.Request.Keyed(q.callees) && c.subQueue.set != &q.awaitingAnyCallee
		hasChoice := q.callees.Open() && len(q.callees.Entries) > 1 && !keepsToKey
		if !hasChoice && q.deferIfOvertaking(c, t.callee) {
			continue
		}
		switch c.Request.Send(t.callee).Reason {
		case 0, NoMemory:
			left--
			q.awaitsFirstCredit = false
			q.creditedStamp = t.callee.Stamp
			*bytesLeft -= c.Size
			q.m.shareCredit(c, bytesLeft)
			q.endTurn(c, t)
			q.m.Remove(c)
		case Gone:
			q.setReason(t, Gone)
			return
		default:
			return
		}
	}
}

// updatePausedList updates the queue's list of paused local callees, after the callee t was added, changed or removed.
func (q *Queue) updatePausedList(t *blockedCallee) {
	if t.callee.Handle == nil {
		return
	}
	q.paused = slices.DeleteFunc(q.paused, func(other *blockedCallee) bool { return other == t })
	if t.reason == Paused && t.index >= 0 {
		q.paused = append(q.paused, t)
	}
}
