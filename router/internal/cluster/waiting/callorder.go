package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP orders the calls of one caller to one callee across procedures. So a call that waits only because the path to its
// callee is full or changing holds up the caller's later calls to that callee. A call that waits at a concurrency limit does
// not, because the callee's open invocations may depend on those later calls.

// callerCalleeKey identifies the calls of one caller to the session of one callee.
type callerCalleeKey struct {
	caller *Caller
	callee wamp.ID
}

// orderedCalls lists one caller's waiting calls to one callee, across procedures, in sending order. A call that waits for an
// earlier call is never first.
type orderedCalls []*Call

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
	if callee != nil && c.Caller != nil && !flaw.Is(flaw.NoCrossProcedureOrdering) {
		key = callerCalleeKey{c.Caller, callee.Session}
	}
	if key == c.orderedKey {
		return
	}
	if c.orderedKey != (callerCalleeKey{}) {
		m.untrackOrder(c)
	}
	c.orderedKey = key
	if key != (callerCalleeKey{}) {
		at, _ := slices.BinarySearchFunc(m.ordered[key], c, compare)
		m.ordered[key] = slices.Insert(m.ordered[key], at, c)
		c.Caller.BlockingLaterCalls.Add(1)
	}
}

// untrackOrder removes c from the ordered list of its caller's calls to one callee. If the next call of that list was waiting for
// c, it is scheduled for routing.
func (m *Machine) untrackOrder(c *Call) {
	calls := m.ordered[c.orderedKey]
	at, _ := slices.BinarySearchFunc(calls, c, compare)
	if at == 0 {
		calls[0] = nil
		calls = calls[1:]
	} else {
		calls = slices.Delete(calls, at, at+1)
	}
	if len(calls) == 0 {
		delete(m.ordered, c.orderedKey)
	} else {
		m.ordered[c.orderedKey] = calls
	}
	c.Caller.BlockingLaterCalls.Add(-1)
	if at < len(calls) && calls[at].State() == ForEarlierCall {
		q := calls[at].queue
		q.put(calls[at], &q.unrouted, ForCallee)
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
	calls := q.m.ordered[callerCalleeKey{c.Caller, callee.Session}]
	at, _ := slices.BinarySearchFunc(calls, c, compare)
	if at == 0 || calls[at-1].queue == q && calls[at-1].State() == ForCapacity {
		return false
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
	// Sorted calls are cheap to move: each leaves the front of one list for the end of another.
	slices.SortFunc(chained, compare)
	for _, c := range chained {
		q.m.trackOrder(c, q.calleeForOrdering(c))
	}
}
