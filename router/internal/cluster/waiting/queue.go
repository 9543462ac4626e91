package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Queue holds the waiting calls of a procedure, or of a URI without callees.
type Queue struct {
	// Key and ID identify the procedure. They never change.
	Key registry.ProcedureKey
	ID  wamp.ID

	m *Machine
	// index is the position in Machine.deadlines.
	index int
	// indexedIn is the Machine's index that contains the queue (unserved or wildcards), or nil.
	indexedIn *queueIndex
	// deadline is when Machine.Step must process the queue even if nothing else happens. It is zero only while the queue is
	// already scheduled for processing, which the field dirty shows.
	deadline time.Time
	dirty    bool

	// Each waiting call is in exactly one sub-queue, either in one of the following sets or in blockedCallee.subQueues.
	unrouted            subQueueSet // calls that wait to be routed, or for a reachable callee
	awaitingEarlierCall subQueueSet // calls that wait for their caller's earlier call to another procedure
	// unsorted holds whole sub-queues whose calls need a new choice of callee, but have yet to be sorted into the field
	// unrouted. No call is routed until unsorted is empty, since it may contain an earlier call. It is empty unless rerouted
	// is true.
	unsorted subQueueSet
	// awaitingAnyCallee holds the calls that wait for capacity at any of several callees. The queue is already requesting capacity from
	// every callee eligible for them, so a new call of the same Class can join without checking the callees.
	awaitingAnyCallee subQueueSet
	// calls is the number of calls in each state.
	calls [stateCount]int
	// chargedCall is the call whose session is charged for the memory of the queue, or nil. Only queues without callees are
	// charged for, since a client can open such a queue by calling any URI.
	chargedCall *Call
	// routingPass is the unique number of the current iteration over the unrouted calls, which can span several runs of
	// Machine.Step. It is 0 between iterations.
	routingPass uint64
	// rerouted is true if calls were marked to be routed again since the last routing pass ended. The queue is then
	// scheduled for Machine.Step.
	rerouted bool
	// hasHeldCalls is true once a call in the queue has been held because the procedure had no callee.
	hasHeldCalls bool
	// policy holds the state for queue timeouts and fairness. It is nil until the procedure has spec.queue.
	policy *policy

	routingState
	blockedSet
	refusalState
	retries
	releaseState
}

// Len returns the number of calls in a state.
func (q *Queue) Len(s State) int { return q.calls[s] }

// HasHeldCalls reports whether any call in the queue has been held because the procedure had no callee.
func (q *Queue) HasHeldCalls() bool { return q.hasHeldCalls }

func (q *Queue) empty() bool { return q.calls == [stateCount]int{} }

// onlyAwaitsEarlierCalls reports whether the queue has calls, and each waits for an earlier call of its caller.
func (q *Queue) onlyAwaitsEarlierCalls() bool {
	n := q.calls[ForEarlierCall]
	return n > 0 && q.calls == [stateCount]int{ForEarlierCall: n} && q.boundUntil.IsZero()
}

// markDirty schedules the queue to be processed by Machine.Step.
func (q *Queue) markDirty() {
	if !q.dirty {
		q.dirty = true
		q.m.dirty = append(q.m.dirty, q)
	}
}

// wakeWithin makes sure that the queue is processed again after d at the latest.
func (q *Queue) wakeWithin(d time.Duration) {
	deadline := q.m.now.Add(d)
	if q.deadline.IsZero() || deadline.Before(q.deadline) {
		q.deadline = deadline
		q.m.deadlines.fix(q.index)
	}
}

// advance sends the calls that can be sent, and closes the queue if it is no longer needed. It returns false if the work
// budget of Machine.Step runs out first. It uses reserved callee capacity only after all calls are routed, since an unrouted
// call may have to go first.
func (q *Queue) advance() bool {
	q.refresh()
	q.probeFormerPath()
	if !q.refuseOverdue(limitConfirmationWait) { // done first, so that calls time out even if the code below returns early
		return false
	}
	if q.checkPendingProbe() {
		q.wakeWithin(PollInterval)
		return !q.releasesCalls || q.routeAll()
	}
	if q.collectPatternCalls() {
		return true
	}
	if !q.routeAll() {
		return false
	}
	if q.probe != nil {
		q.markDirty()
		return true
	}
	q.retryPaused()
	if !q.exchangeCredits() {
		return false
	}
	if len(q.due) == 0 && !q.refuseOverdue(0) { // done last, so that a call that can be sent does not time out
		return false
	}
	switch {
	case q.dirty:
	case q.empty() && q.probeBypass():
	case q.empty() && len(q.blocked) == 0 && !q.tracksUsage():
		q.m.close(q)
	case q.onlyAwaitsEarlierCalls():
		q.wakeWithin(q.followerInterval())
	case len(q.blocked) > 0 || q.calls[ForEarlierCall] > 0 || q.deadline.IsZero():
		q.wakeWithin(PollInterval)
	}
	return true
}

// collectPatternCalls collects the calls for a pattern that has just got its first callee. These calls are still in the queues of their
// URIs, and must all move to q before any is sent. So it schedules those queues ahead of q, and reports whether q must wait
// for them.
func (q *Queue) collectPatternCalls() bool {
	m := q.m
	done := q.collectedPattern == q.procedure || m.lastCollectedPattern == q.procedure
	q.collectedPattern = q.procedure
	if done || q.procedure == nil || q.Key.Match == wamp.Exact {
		return false
	}
	m.lastCollectedPattern = q.procedure
	recalling := m.markUnservedDirty(q.Key)
	if len(recalling) > 0 {
		// The queues of the URIs that match this pattern may still have calls in flight. They move their calls to q only
		// when the probes that they sent behind those calls are answered. Make q wait that long, by sending its own probe on
		// the same paths, which is answered after theirs.
		q.probePaths(recalling)
	}
	q.markDirty()
	return true
}

// routeAll routes the unrouted calls in order, and stops early if the queue must wait for calls in flight. It returns false
// if the work budget of Machine.Step runs out first.
func (q *Queue) routeAll() bool {
	for {
		// End the pass only while budget is left. Otherwise each Step would repeat the pass, and never exchange credits.
		if !q.sortRerouted() || q.m.workLeft <= 0 {
			return false
		}
		if q.routingPass == 0 {
			q.m.routingPasses++
			q.routingPass = q.m.routingPasses
		}
		c, bytes := q.firstUnrouted()
		if c == nil {
			q.routingPass = 0
			q.rerouted = false
			return true
		}
		if c.subQueue.held {
			q.markHeld(c)
		}
		if q.probe != nil && !q.onlyJoinsOrder(c) { // wait until the calls in flight are delivered or returned
			q.routingPass = 0
			return true
		}
		q.m.workLeft--
		if q.hasHeldCalls && bytes > CreditBytes {
			c.needsCredit = true
		}
		q.route(c)
	}
}

// firstUnrouted returns the next call to route, or nil, and the total size of the calls left to route. It skips a sub-queue
// if the current routing pass has found no callee for its first call.
func (q *Queue) firstUnrouted() (first *Call, bytes int) {
	for _, l := range q.unrouted {
		c := l.first()
		if c.stalledInPass == q.routingPass {
			continue
		}
		bytes += l.bytes
		if first == nil || compare(c, first) < 0 {
			first = c
		}
	}
	return first, bytes
}

// route sends c, or else moves it to the sub-queue that matches its reason for waiting.
func (q *Queue) route(c *Call) {
	key := c.Request.Resolve()
	if key != q.Key {
		to := q.m.queue(key)
		to.put(c, &to.unrouted, ForCallee)
		to.markDirty()
		if c.mayBeReleasedWithOthers() { // other queues may send before that one routes c
			q.m.trackOrder(c, to.calleeForOrdering(c))
		}
		return
	}
	sole := q.calleeForOrdering(c)
	if q.deferIfOvertaking(c, sole) {
		return
	}
	c.sharesCredit = false
	if sole != nil && c.mayBeReleasedWithOthers() {
		q.orderReleased(c, sole)
	}
	callee := q.boundCallee(c)
	if callee != nil {
		q.awaitCapacity(c, SendResult{Busy, callee})
		return
	}
	if !c.sharesCredit && !c.needsCredit && q.bypassedBy[c.Caller] && q.probeBypass() {
		return
	}
	bypassesOwner := c.sharesCredit && c.Request.OwnerChoosesCallee(q.callees)
	verdict := c.Request.Send(nil)
	mayEndOutage := q.foundUnreachable && c.wasHeld
	switch {
	case verdict.Reason == 0 || verdict.Reason == NoMemory:
		q.noteUncreditedSend(c, sole, bypassesOwner)
		q.m.Remove(c)
	case verdict.Reason == CalleesChanged:
		q.refresh()
	case verdict.Reason.LacksCapacity():
		q.awaitCapacity(c, verdict)
	default:
		q.awaitCallee(c, verdict.Reason)
	}
	// Only a call that has found a callee may wake queues, or two stalled calls would wake each other for ever.
	if mayEndOutage && c.State() != ForCallee {
		q.m.wakeUnreachable()
	}
}

// awaitCallee keeps c waiting because no callee is available, or no router that could choose one. It fails c if they have
// been unreachable for too long. Only the first call of a sub-queue is checked, since it has waited longest.
func (q *Queue) awaitCallee(c *Call, why Reason) {
	absent := c.UnroutedTime()
	hold := c.Request.MaxHoldTime()
	switch {
	case why == NoCallee:
		if !q.hasHeldCalls {
			q.hasHeldCalls = true
			q.m.router.HoldBegan()
		}
		q.wakeWithin(min(hold-c.HoldUsed(), RenewalInterval))
	case absent >= max(hold, RouteWait):
		c.Request.GiveUp()
		q.m.Remove(c)
		return
	default:
		q.wakeWithin(min(max(time.Millisecond, absent/16), PollInterval))
	}
	c.stalledInPass = q.routingPass
	if why == Unreachable {
		c.subQueue.held = true
		q.foundUnreachable = true
	}
}

// awaitCapacity makes c wait for the full or paused callees that could receive it, and requests capacity from their routers.
func (q *Queue) awaitCapacity(c *Call, verdict SendResult) {
	var t *blockedCallee
	set := &q.awaitingAnyCallee
	if verdict.Callee != nil {
		t = q.block(verdict.Callee, verdict.Reason)
		set = &t.subQueues
	} else if !q.Saturated(c) && !q.blockEligible(c, verdict.Reason) {
		q.awaitCallee(c, Unreachable)
		return
	}
	if q.trySendToPausedCaller(c, t) || q.trySendAsCallback(c, t) {
		return
	}
	c.wasHeld = verdict.Reason == Paused || verdict.Reason == Busy && c.wasHeld
	q.put(c, set, ForCapacity)
	q.assignSubQueue(c.subQueue, t)
	c.needsCredit = true
	q.probeThroughOwner(c)
	if verdict.Reason == Busy {
		q.m.trackOrder(c, q.calleeForOrdering(c))
	} else {
		q.m.trackOrder(c, nil)
	}
}
