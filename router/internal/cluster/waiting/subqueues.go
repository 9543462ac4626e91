package waiting

import (
	"slices"
	"time"
)

// subQueue holds the calls of one queue that wait for the same thing, such as one callee. If its first call cannot be sent,
// none can. Sub-queues do not hold up each other, so a full callee for one selection key delays no other key.
type subQueue struct {
	state State
	class Class
	// set points to the list that contains this sub-queue.
	set *subQueueSet
	// calls is a heap in sending order (see compare). It is never empty.
	calls indexedHeap[*Call]
	// bytes is the total size of the calls in this sub-queue.
	bytes int
	// reroutedAt is when all calls of this sub-queue were marked to be routed again, or zero.
	reroutedAt time.Time
	// held is true if the first call has found no reachable callee, although the router of one may be up. That goes for all calls.
	held bool
	// waitsFor is the only callee that these calls wait for, or nil.
	waitsFor *blockedCallee
	// stopwatch measures the wait for queue.timeout. It is nil until a call with such a timeout has waited here for capacity.
	// rotation is the round-robin order of the groups of callers, and is nil without queue.fairness.
	stopwatch *stopwatch
	rotation  *rotation
}

func (q *subQueue) first() *Call { return q.calls[0] }

// subQueueSet is a list of sub-queues, with at most one for each Class of calls; only Queue.unsorted may hold more. Most sets
// hold one sub-queue or none.
type subQueueSet []*subQueue

func (s subQueueSet) find(class Class) *subQueue {
	for _, l := range s {
		if l.class == class {
			return l
		}
	}
	return nil
}

// remove removes the sub-queue l. It searches from the end, since a large set is emptied from there.
func (s *subQueueSet) remove(l *subQueue) {
	for i, other := range slices.Backward(*s) {
		if other == l {
			*s = slices.Delete(*s, i, i+1)
			return
		}
	}
}

// moveTo moves the sub-queue q, with all its calls, from its current list to set.
func (q *subQueue) moveTo(set *subQueueSet) {
	q.set.remove(q)
	*set = append(*set, q)
	q.set = set
}

// put moves c to the sub-queue in set that holds similar calls, and creates that sub-queue with state if necessary. c may
// come from any queue.
func (q *Queue) put(c *Call, set *subQueueSet, state State) {
	if c.queue == q {
		q.unlink(c)
	} else if c.queue != nil {
		c.queue.dequeue(c)
	}
	class := c.class(q.callees)
	l := set.find(class)
	if l == nil {
		l = &subQueue{state: state, class: class, set: set}
		*set = append(*set, l)
	}
	c.queue = q
	c.subQueue = l
	c.enteredAt = q.m.now
	l.bytes += c.Size
	q.calls[state]++
	l.calls.add(c)
	c.Caller.noteQueue(q)
	if c.wasHeld || !q.ReachesCallee() {
		q.markHeld(c)
	}
	q.applyPolicy(c)
	if q.chargedCall == nil {
		q.chargeQueueMemory(c)
	}
}

// unlink removes c from the sub-queue that holds it.
func (q *Queue) unlink(c *Call) {
	q.releasePolicy(c)
	l := c.subQueue
	c.unroutedTime = c.UnroutedTime()
	if l.state == ForCallee {
		c.waitedWhileReachable += q.reachableFor(c)
	}
	c.queue = nil
	c.subQueue = nil
	l.bytes -= c.Size
	q.calls[l.state]--
	l.calls.remove(c)
	if len(l.calls) == 0 {
		l.set.remove(l)
	}
}

// dequeue removes a call from the queue.
func (q *Queue) dequeue(c *Call) {
	q.unlink(c)
	if q.chargedCall != c {
		return
	}
	q.chargedCall = nil
	if len(q.unrouted) > 0 {
		calls := q.unrouted[0].calls
		// The queue's own memory was charged to the caller of c, so charge it to another. The last call of the heap tends to
		// leave late, so the charge rarely has to move again.
		q.chargeQueueMemory(calls[len(calls)-1])
	}
}

// chargeQueueMemory makes the caller of c pay for the queue's own memory from its budget, if the queue's procedure has no
// callees.
func (q *Queue) chargeQueueMemory(c *Call) {
	if q.procedure == nil {
		q.chargedCall = c
		c.Request.ChargeQueueMemory()
	}
}

// reroute marks the sub-queue l, so that the callees of its calls are chosen again. It visits no call: sortRerouted does
// that later, in batches.
func (q *Queue) reroute(l *subQueue) {
	q.calls[l.state] -= len(l.calls)
	q.calls[ForCallee] += len(l.calls)
	l.state = ForCallee
	l.reroutedAt = q.m.now
	l.moveTo(&q.unsorted)
	l.waitsFor = nil
	q.updateStopwatch(l)
	q.rerouted = true
	q.markDirty()
}

// sortRerouted regroups the calls that must be routed again into sub-queues of similar calls. It returns false if it reaches
// the limit on the calls that one Machine.Step may process.
func (q *Queue) sortRerouted() bool {
	for len(q.unsorted) > 0 {
		if q.m.workLeft <= 0 {
			return false
		}
		q.m.workLeft--
		calls := q.unsorted[len(q.unsorted)-1].calls
		q.put(calls[len(calls)-1], &q.unrouted, ForCallee)
	}
	return true
}

// split moves the calls that satisfy the predicate to a new sub-queue and returns it, or nil if there are no such calls. The
// caller must move the new sub-queue out of q.set.
func (q *subQueue) split(leaves func(*Call) bool) *subQueue {
	part := &subQueue{state: q.state, class: q.class, set: q.set}
	q.calls = slices.DeleteFunc(q.calls, func(c *Call) bool {
		if !leaves(c) {
			return false
		}
		c.queue.releasePolicy(c)
		c.subQueue = part
		part.calls = append(part.calls, c)
		part.bytes += c.Size
		return true
	})
	if len(part.calls) == 0 {
		return nil
	}
	q.bytes -= part.bytes
	q.calls.rebuild()
	part.calls.rebuild()
	*q.set = append(*q.set, part)
	if len(q.calls) == 0 {
		q.set.remove(q)
	}
	return part
}

// rerouteSet marks all calls in set to have their callees chosen again.
func (q *Queue) rerouteSet(set *subQueueSet) {
	for len(*set) > 0 {
		q.reroute((*set)[0])
	}
}

// rerouteAll marks every waiting call to have its callee chosen again.
func (q *Queue) rerouteAll() {
	q.rerouteSet(&q.awaitingAnyCallee)
	q.rerouteSet(&q.awaitingEarlierCall)
	for _, t := range q.blocked {
		q.rerouteSet(&t.subQueues)
	}
}

func (c *Call) position() *int          { return &c.index }
func (c *Call) before(other *Call) bool { return compare(c, other) < 0 }
