package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP orders the calls of one caller to one callee across procedures. So a call that waits only
// because the way to its callee is full or changing holds up the caller's later calls to that callee.
// One that waits for concurrency does not: the open invocations may depend on those calls.

// chainKey identifies the calls of one caller to one callee.
type chainKey struct {
	caller *Order
	callee wamp.ID
}

// soleCallee returns the callee of a call, or nil if the policy leaves the choice open.
func (l *line) soleCallee(r *routing) *registry.Entry {
	v := l.callees
	if r.findKey(v); r.order == nil || len(v.Entries) != 1 && v.Open() && !r.keyed(v) {
		return nil
	}
	return v.Choose(0, &registry.Skip{Random: func(int) int { return 0 }, Tried: r.skip.Tried, Key: r.skip.Key})
}

// chain moves a call to the chain of a callee, or out of its chain if that is nil.
func (w *waitingRoom) chain(r *routing, callee *registry.Entry) {
	at, key := r.place, chainKey{}
	if callee != nil {
		key = chainKey{r.order, callee.Session}
	}
	if key == at.chain {
		return
	}
	if at.chain != (chainKey{}) {
		rest, next := w.chains[at.chain].Without(&at.Call)
		if w.chains[at.chain] = rest; len(rest) == 0 {
			delete(w.chains, at.chain)
		}
		if next != nil && next.In(waiting.Behind) {
			next.Value.line().put(next.Value, waiting.ForCallee, 0)
			next.Value.line().touch()
		}
		r.order.chained.Add(-1)
	}
	if at.chain = key; callee != nil {
		w.chains[key] = w.chains[key].With(&at.Call)
		r.order.chained.Add(1)
	}
}

// staysBehind reports whether a call would overtake an earlier one to its callee. If so, the call
// waits for that one.
func (l *line) staysBehind(r *routing, callee *registry.Entry) bool {
	if callee == nil {
		l.room.chain(r, nil)
		return false
	}
	before := l.room.chains[chainKey{r.order, callee.Session}].Before(&r.place.Call)
	if before == nil || before.Value.line() == l && before.In(waiting.ForRoom) {
		return false
	}
	l.room.chain(r, callee)
	l.put(r, waiting.Behind, 0)
	return true
}
