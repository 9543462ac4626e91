package waiting

import (
	"slices"

	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP orders the calls of one caller to one callee across procedures. So a call that waits only because the path to its
// callee is full or changing holds up the caller's later calls to that callee. A call that waits at a concurrency limit does
// not, because the callee's open invocations may depend on those later calls. Nor does a held call, until it is released
// (release.go).

// callerCalleeKey identifies the calls of one caller to the session of one callee.
type callerCalleeKey struct {
	caller *Caller
	callee wamp.ID
}

// orderedCalls lists one caller's waiting calls to one callee, across procedures, in sending order. A call that waits for an
// earlier call is never first.
type orderedCalls struct {
	// calls is a tree, because the released calls of each queue are inserted between those of the other queues.
	calls *btree.BTreeG[*Call]
	// creditBytes points to the bytes that are left of the credit with which the latest call was sent, or is nil. The lists of
	// all callers that used this credit share the number.
	creditBytes *int
}

// previous returns the last call that is sent before c, or nil. c need not be in the list, and l may be nil.
func (l *orderedCalls) previous(c *Call) (found *Call) {
	if l == nil {
		return nil
	}
	l.calls.DescendLessOrEqual(c, func(other *Call) bool {
		if other != c {
			found = other
		}
		return found == nil
	})
	return found
}

// next returns the first call that is sent after c, or nil. c must not be in the list.
func (l *orderedCalls) next(c *Call) (found *Call) {
	l.calls.AscendGreaterOrEqual(c, func(other *Call) bool {
		found = other
		return false
	})
	return found
}

// calleeForOrdering returns the callee at which c must stay in order with its caller's other calls. It returns nil if the order
// does not matter, or if several callees could receive c.
func (q *Queue) calleeForOrdering(c *Call) *registry.Entry {
	if c.Caller == nil {
		return nil
	}
	return c.Request.SoleCallee(q.callees)
}

// trackOrder moves c to the list that keeps its caller's calls to callee in order. If callee is nil, it only removes c from its
// current list.
func (m *Machine) trackOrder(c *Call, callee *registry.Entry) {
	var key callerCalleeKey
	if callee != nil && c.Caller != nil {
		key = callerCalleeKey{c.Caller, callee.Session}
	}
	if key == c.orderedKey {
		return
	}
	if c.orderedKey != (callerCalleeKey{}) {
		m.untrackOrder(c)
	}
	c.orderedKey = key
	if key == (callerCalleeKey{}) {
		return
	}
	list := m.ordered[key]
	if list == nil {
		const degree = 16
		list = &orderedCalls{calls: btree.NewWithFreeListG(degree, (*Call).before, m.freeNodes)}
		m.ordered[key] = list
	}
	list.calls.ReplaceOrInsert(c)
	c.Caller.BlockingLaterCalls.Add(1)
}

// untrackOrder removes c from the ordered list of its caller's calls to one callee. If the next call of that list was waiting for
// c, it is scheduled for routing.
func (m *Machine) untrackOrder(c *Call) {
	list := m.ordered[c.orderedKey]
	list.calls.Delete(c)
	c.Caller.BlockingLaterCalls.Add(-1)
	if list.calls.Len() == 0 {
		list.calls.Clear(true)
		delete(m.ordered, c.orderedKey)
		return
	}
	next := list.next(c)
	if next != nil && next.State() == ForEarlierCall {
		q := next.queue
		q.put(next, &q.unrouted, ForCallee)
		q.markDirty()
	}
}

// deferIfOvertaking reports whether c would overtake an earlier call of its caller to callee, and if so makes c wait for that
// call. An earlier call that waits for capacity in the same queue is ignored, because it is sent first anyway.
func (q *Queue) deferIfOvertaking(c *Call, callee *registry.Entry) bool {
	if callee == nil {
		q.m.trackOrder(c, nil)
		return false
	}
	previous := q.m.ordered[callerCalleeKey{c.Caller, callee.Session}].previous(c)
	if previous == nil || previous.queue == q && previous.State() == ForCapacity {
		return false
	}
	// The lists change when an outage ends, if another callee was next in turn during it. So c must be released like previous.
	if previous.queue.foundUnreachable {
		q.foundUnreachable = true
		q.markHeld(c)
	}
	q.m.trackOrder(c, callee)
	q.put(c, &q.awaitingEarlierCall, ForEarlierCall)
	return true
}

// refreshOrderedCalls updates the lists that keep each caller's calls to one callee in order, after the callees have changed. That
// cannot wait until the calls are routed again, since other queues consult the lists meanwhile.
func (q *Queue) refreshOrderedCalls() {
	if len(q.m.ordered) == 0 {
		return
	}
	var chained []*Call
	for _, l := range slices.Concat(q.unrouted, q.unsorted) {
		for _, c := range l.calls {
			if c.orderedKey != (callerCalleeKey{}) {
				chained = append(chained, c)
			}
		}
	}
	for _, c := range chained {
		former := c.orderedKey
		q.m.trackOrder(c, q.calleeForOrdering(c))
		if c.orderedKey != former { // the other queues have yet to move their calls, so c must be released together with them
			q.markHeld(c)
		}
	}
}
