package waiting

import (
	"container/heap"
	"slices"
)

// lane has calls of one queue that wait for the same thing. If the first of them cannot be sent, none
// can. Calls of one lane hold up none of another, so a full callee of one key delays no other key.
type lane struct {
	state State
	class Class
	// set is the set that contains the lane.
	set *laneSet
	// calls is a heap, by compare. It is never empty.
	calls callHeap
	// bytes is the sum of their sizes.
	bytes int
}

func (l *lane) first() *Call { return l.calls[0] }

// laneSet has at most one lane for each class. Most have one lane or none.
type laneSet []*lane

func (s laneSet) find(class Class) *lane {
	for _, l := range s {
		if l.class == class {
			return l
		}
	}
	return nil
}

// put moves a call, which may wait anywhere in the machine, to a lane of this queue.
func (q *Queue) put(c *Call, set *laneSet, state State) {
	if c.queue == q {
		q.unlink(c)
	} else if c.queue != nil {
		c.queue.take(c)
	}
	class := c.class(q.callees)
	l := set.find(class)
	if l == nil {
		l = &lane{state: state, class: class, set: set}
		*set = append(*set, l)
	}
	c.queue = q
	c.lane = l
	c.entered = q.m.now
	l.bytes += c.Size
	q.calls[state]++
	heap.Push(&l.calls, c)
	if q.payer == nil {
		q.charge(c)
	}
}

// unlink removes a call from its lane.
func (q *Queue) unlink(c *Call) {
	l := c.lane
	c.absent = c.Absent()
	if l.state == ForCallee {
		c.reachable += q.servedFor(c)
	}
	c.queue = nil
	c.lane = nil
	l.bytes -= c.Size
	q.calls[l.state]--
	heap.Remove(&l.calls, c.index)
	if len(l.calls) == 0 {
		*l.set = slices.DeleteFunc(*l.set, func(other *lane) bool { return other == l })
	}
}

// take removes a call from the queue.
func (q *Queue) take(c *Call) {
	q.unlink(c)
	if q.payer != c {
		return
	}
	q.payer = nil
	if len(q.unrouted) > 0 {
		calls := q.unrouted[0].calls
		// The last call of the heap tends to leave late, so the payer changes rarely.
		q.charge(calls[len(calls)-1])
	}
}

// charge makes a call pay for a queue without callees.
func (q *Queue) charge(c *Call) {
	if q.procedure == nil {
		q.payer = c
		c.Request.PayForQueue()
	}
}

// reroute moves the calls of a lane to ForCallee, so that their callees are chosen again.
func (q *Queue) reroute(l *lane) {
	for len(l.calls) > 0 {
		q.rerouteCall(l.calls[len(l.calls)-1])
	}
}

// rerouteCall is reroute for one call.
func (q *Queue) rerouteCall(c *Call) {
	q.put(c, &q.unrouted, ForCallee)
	q.rerouted = true
	q.touch()
}

// rerouteSet is reroute for all lanes of a set.
func (q *Queue) rerouteSet(set *laneSet) {
	for len(*set) > 0 {
		q.reroute((*set)[0])
	}
}

// rerouteAll moves every call to ForCallee.
func (q *Queue) rerouteAll() {
	q.rerouteSet(&q.shared)
	q.rerouteSet(&q.behind)
	for _, t := range q.tickets {
		q.rerouteSet(&t.lanes)
	}
}

// callHeap implements heap.Interface, and keeps Call.index current.
type callHeap []*Call

func (h callHeap) Len() int           { return len(h) }
func (h callHeap) Less(i, j int) bool { return compare(h[i], h[j]) < 0 }

func (h callHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index = i
	h[j].index = j
}

func (h *callHeap) Push(v any) {
	c := v.(*Call)
	c.index = len(*h)
	*h = append(*h, c)
}

func (h *callHeap) Pop() any {
	last := len(*h) - 1
	c := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return c
}
