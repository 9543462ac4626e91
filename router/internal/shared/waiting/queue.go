package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Queue has the waiting calls of a procedure, or those of a URI without callees.
type Queue struct {
	// Key and ID identify the procedure. They never change.
	Key registry.ProcedureKey
	ID  wamp.ID

	m *Machine
	// index is the position in Machine.deadlines.
	index int
	// indexedIn is the index of the machine that has the queue, or nil; see Machine.indexFor.
	indexedIn *queueIndex
	// deadline is when the queue is advanced without an input. It is zero only while the queue is dirty.
	deadline time.Time
	dirty    bool

	// Each waiting call is in exactly one lane of these sets, or of a ticket.
	unrouted laneSet // ForCallee
	behind   laneSet // Behind
	// unsorted has lanes that were moved to ForCallee as a whole. Their classes may be outdated. No call is routed
	// while it has any, since one of these calls may be the earlier one. It is empty unless rerouted is set.
	unsorted laneSet
	// shared has the calls in ForRoom for which any callee will do. Every callee that may take the calls of
	// such a lane has a ticket. So a new call can join the lane without a look at the callees.
	shared laneSet
	// calls is the number of calls in each state.
	calls [states]int
	// payer is the call whose session is charged for the memory of the queue, or nil. Only a queue without callees has
	// one, since a client can open such a queue by calling any URI.
	payer *Call
	// pass identifies the current pass over the unrouted calls, which can take several steps. It is 0
	// between passes.
	pass uint64
	// rerouted reports that calls were moved to ForCallee since the last pass ended. The queue is dirty then.
	rerouted bool
	// usesHold reports that a call has begun to use its hold.
	usesHold bool
	// policy is nil until the procedure has spec.queue.
	policy *policy

	routes
	ticketSet
	returns
	retries
}

// Len returns the number of calls in a state.
func (q *Queue) Len(s State) int { return q.calls[s] }

// UsesHold reports whether calls of the queue have begun to use their hold.
func (q *Queue) UsesHold() bool { return q.usesHold }

func (q *Queue) empty() bool { return q.calls == [states]int{} }

// touch schedules the queue for the next step.
func (q *Queue) touch() {
	if !q.dirty {
		q.dirty = true
		q.m.dirty = append(q.m.dirty, q)
	}
}

// wakeWithin schedules the queue after d at the latest.
func (q *Queue) wakeWithin(d time.Duration) {
	deadline := q.m.now.Add(d)
	if q.deadline.IsZero() || deadline.Before(q.deadline) {
		q.deadline = deadline
		q.m.deadlines.fix(q.index)
	}
}

// advance sends what can be sent, and closes a queue that has ended. It reports false if the step is used
// up first. No credit is spent before all calls are routed, since an unrouted call may be the earlier one.
func (q *Queue) advance() bool {
	q.refresh()
	q.recallFormerPath()
	if !q.refuseOverdue(answerWait) { // also if the rest does not get its turn
		return false
	}
	if q.recalling() {
		q.wakeWithin(PollInterval)
		return true
	}
	if q.gather() {
		return true
	}
	if !q.routeAll() {
		return false
	}
	if q.recall != nil {
		q.touch()
		return true
	}
	q.retryPaused()
	if !q.useTickets() {
		return false
	}
	if len(q.due) == 0 && !q.refuseOverdue(0) { // a call for which there is a credit is not refused
		return false
	}
	switch {
	case q.dirty:
	case q.empty() && len(q.tickets) == 0 && !q.hasAccounts():
		q.m.close(q)
	case len(q.tickets) > 0 || q.calls[Behind] > 0 || q.deadline.IsZero():
		q.wakeWithin(PollInterval)
	}
	return true
}

// gather schedules other queues ahead of that of a pattern, and reports whether this one must yield to them. When a
// pattern gets its first callee, its calls are still in the queues of their URIs. All of those must move their calls
// here before the first one is sent.
func (q *Queue) gather() bool {
	m := q.m
	done := q.gathered == q.procedure || m.gathered == q.procedure
	q.gathered = q.procedure
	if done || q.procedure == nil || q.Key.Match == registry.Exact || flaw.Is(flaw.NoGathering) {
		return false
	}
	m.gathered = q.procedure
	recalling := m.touchUnserved(q.Key)
	if len(recalling) > 0 {
		// Those queues move their calls only when their recalls are answered. A recall on the same paths is answered
		// after theirs, so it makes this queue wait long enough.
		q.recallOn(recalling)
	}
	q.touch()
	return true
}

// routeAll routes the calls in ForCallee, in their order, until one of them begins a recall. It reports false if the step
// is used up first.
func (q *Queue) routeAll() bool {
	for {
		if !q.sortRerouted() {
			return false
		}
		if q.pass == 0 {
			q.m.passes++
			q.pass = q.m.passes
		}
		c, bytes := q.firstUnrouted()
		if c == nil {
			q.pass = 0
			q.rerouted = false
			return true
		}
		if q.m.work <= 0 {
			return false
		}
		q.m.work--
		if q.usesHold && bytes > CreditBytes {
			c.needsCredit = true
		}
		q.route(c)
		if q.recall != nil { // no call is sent until it is answered
			q.pass = 0
			return true
		}
	}
}

// firstUnrouted returns the first call of the lanes that have not stalled in this pass, or nil, and the
// size of these lanes.
func (q *Queue) firstUnrouted() (first *Call, bytes int) {
	for _, l := range q.unrouted {
		c := l.first()
		if c.stalledIn == q.pass {
			continue
		}
		bytes += l.bytes
		if first == nil || compare(c, first) < 0 {
			first = c
		}
	}
	return first, bytes
}

// route sends a call, or moves it to the lane of what it waits for.
func (q *Queue) route(c *Call) {
	key := c.Request.Resolve()
	if key != q.Key {
		to := q.m.queue(key)
		to.put(c, &to.unrouted, ForCallee)
		to.touch()
		return
	}
	if q.staysBehind(c, q.chainedCallee(c)) {
		return
	}
	callee := q.boundCallee(c)
	if callee != nil {
		q.awaitRoom(c, Verdict{Busy, callee})
		return
	}
	verdict := c.Request.Send(nil)
	switch {
	case verdict.Reason == 0 || verdict.Reason == NoMemory:
		q.m.Remove(c)
	case verdict.Reason == Changed:
		q.refresh()
	case verdict.Reason.LacksRoom():
		q.awaitRoom(c, verdict)
	default:
		q.awaitCallee(c, verdict.Reason)
	}
}

// awaitCallee keeps a call that found no callee, or no owner, until its deadline. That is checked only
// for the first call of a lane, which has waited longest.
func (q *Queue) awaitCallee(c *Call, why Reason) {
	absent := c.Absent()
	hold := c.Request.Hold()
	switch {
	case why == NoCallee:
		if !q.usesHold {
			q.usesHold = true
			q.m.router.HoldBegan()
		}
		q.wakeWithin(min(hold-c.HoldUsed(), Renewal))
	case absent >= max(hold, RouteWait):
		c.Request.GiveUp()
		q.m.Remove(c)
		return
	default:
		q.wakeWithin(min(max(time.Millisecond, absent/16), PollInterval))
	}
	c.stalledIn = q.pass
}

// awaitRoom moves a call to the lane of the callees without room, and asks them for it.
func (q *Queue) awaitRoom(c *Call, verdict Verdict) {
	var t *ticket
	set := &q.shared
	if verdict.Callee != nil && (!flaw.Is(flaw.SharedLane) || !c.Request.Keyed(q.callees)) {
		t = q.takeTicket(verdict.Callee, verdict.Reason)
		set = &t.lanes
	} else if !q.Saturated(c) && !q.takeTickets(c, verdict.Reason) {
		q.awaitCallee(c, Unreachable)
		return
	}
	if q.passPause(c, t) || q.passCallback(c, t) {
		return
	}
	q.put(c, set, ForRoom)
	q.assignLane(c.lane, t)
	c.needsCredit = true
	q.recallThroughOwner(c)
	if verdict.Reason == Busy {
		q.m.chain(c, q.chainedCallee(c))
	} else {
		q.m.chain(c, nil)
	}
}
