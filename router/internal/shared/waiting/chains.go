package waiting

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP orders the calls of one caller to one callee across procedures. So a call that waits only because the path to its
// callee is full or changing holds up the caller's later calls to that callee. A call that waits at a concurrency limit does
// not, because the callee's open invocations may depend on those later calls.

// chainKey identifies the calls of one caller to the session of one callee.
type chainKey struct {
	caller *Caller
	callee wamp.ID
}

// orderedCalls lists one caller's waiting calls to one callee, across procedures, in sending order. A call that waits for an
// earlier call is never first.
type chain []*Call

// chainedCallee returns the callee at which c must stay in order with its caller's other calls. It returns nil if the order
// does not matter, or if several callees could receive c.
func (q *Queue) chainedCallee(c *Call) *registry.Entry {
	if c.Caller == nil {
		return nil
	}
	return c.Request.SoleCallee(q.callees)
}

// chain moves c to the list that keeps its caller's calls to callee in order. If callee is nil, it only removes c from its
// current list.
func (m *Machine) chain(c *Call, callee *registry.Entry) {
	var key chainKey
	if callee != nil && c.Caller != nil && !flaw.Is(flaw.NoChains) {
		key = chainKey{c.Caller, callee.Session}
	}
	if key == c.chain {
		return
	}
	if c.chain != (chainKey{}) {
		m.unchain(c)
	}
	c.chain = key
	if key != (chainKey{}) {
		at, _ := slices.BinarySearchFunc(m.chains[key], c, compare)
		m.chains[key] = slices.Insert(m.chains[key], at, c)
		c.Caller.Chained.Add(1)
	}
}

// unchain removes c from the ordered list of its caller's calls to one callee. If the next call of that list was waiting for
// c, it is scheduled for routing.
func (m *Machine) unchain(c *Call) {
	calls := m.chains[c.chain]
	at, _ := slices.BinarySearchFunc(calls, c, compare)
	if at == 0 {
		calls[0] = nil
		calls = calls[1:]
	} else {
		calls = slices.Delete(calls, at, at+1)
	}
	if len(calls) == 0 {
		delete(m.chains, c.chain)
	} else {
		m.chains[c.chain] = calls
	}
	c.Caller.Chained.Add(-1)
	if at < len(calls) && calls[at].State() == Behind {
		q := calls[at].queue
		q.put(calls[at], &q.unrouted, ForCallee)
		q.markDirty()
	}
}

// staysBehind reports whether c would overtake an earlier call of its caller to callee, and if so makes c wait for that
// call. An earlier call that waits for capacity in the same queue is ignored, because it is sent first anyway.
func (q *Queue) staysBehind(c *Call, callee *registry.Entry) bool {
	if callee == nil {
		q.m.chain(c, nil)
		return false
	}
	calls := q.m.chains[chainKey{c.Caller, callee.Session}]
	at, _ := slices.BinarySearchFunc(calls, c, compare)
	if at == 0 || calls[at-1].queue == q && calls[at-1].State() == ForRoom {
		return false
	}
	q.m.chain(c, callee)
	q.put(c, &q.behind, Behind)
	return true
}

// refreshChains updates the lists that keep each caller's calls to one callee in order, after the callees have changed. That
// cannot wait until the calls are routed again, since other queues consult the lists meanwhile.
func (q *Queue) refreshChains() {
	if len(q.m.chains) == 0 {
		return
	}
	var chained []*Call
	for _, l := range slices.Concat(q.unrouted, q.unsorted) {
		for _, c := range l.calls {
			if c.chain != (chainKey{}) {
				chained = append(chained, c)
			}
		}
	}
	// Sorted calls are cheap to move: each leaves the front of one list for the end of another.
	slices.SortFunc(chained, compare)
	for _, c := range chained {
		q.m.chain(c, q.chainedCallee(c))
	}
}
