package waiting

import (
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// RefusalTTL is how long a router that has refused a call goes on refusing the calls behind it, to keep them in order. It is
// counted from the last refusal. The limit is needed because the message that ends the refusals may be lost.
const RefusalTTL = 2 * time.Second

// OrderKey identifies calls that must not overtake each other. Fields that do not matter are 0.
type OrderKey struct {
	// Origin is the hash of the callers' router.
	Origin    uint64
	Procedure uint64
	// Callee is the unique ID of the callee's registration, or the callee's session ID if Procedure is 0.
	Callee uint64
}

// OrderGuard keeps calls from overtaking a refused call. A router that has sent a call back to the caller's router also
// sends back the calls behind it, even if the callee has capacity by then. The caller's router then sends a probe with the
// number of the last such call, and later calls are accepted again. The zero value refuses nothing. It is safe for
// concurrent use.
type OrderGuard struct {
	ruleCount atomic.Int32 // len(rules), so that Check needs no lock if it is 0
	mu        sync.Mutex
	rules     map[OrderKey]refusalRule
}

type refusalRule struct {
	why Reason
	// procedure is the ID of the refused call's procedure. Only a probe for this procedure ends the refusals of later calls.
	procedure       uint64
	lastRefusedCall uint64
	expires         time.Time
}

// StartRefusing records that a call was refused, so that Check refuses the later calls with the same key w, which could
// overtake it. It returns true if g was empty before, in which case the caller must begin to call Expire periodically.
func (g *OrderGuard) StartRefusing(w OrderKey, procedure, call uint64, why Reason, now time.Time) (first bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	first = g.rules == nil
	if first {
		g.rules = map[OrderKey]refusalRule{}
	}
	raised, ok := g.rules[w]
	if !ok || call > raised.lastRefusedCall {
		raised = refusalRule{why: why, procedure: procedure, lastRefusedCall: math.MaxUint64}
	}
	raised.expires = now.Add(RefusalTTL)
	g.rules[w] = raised
	g.ruleCount.Store(int32(len(g.rules)))
	return first
}

// Check returns a reason to refuse the call with the given number, if it could overtake a refused call with the same key w.
// Otherwise it returns 0.
func (g *OrderGuard) Check(w OrderKey, call uint64) Reason {
	if g.ruleCount.Load() == 0 {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	found := g.rules[w]
	if call <= found.lastRefusedCall {
		return found.why
	}
	return 0
}

// AcceptAfter stops refusing one router's calls of procedure, for call numbers greater than last. origin is that router's
// hash.
func (g *OrderGuard) AcceptAfter(origin, procedure, last uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for w, found := range g.rules {
		if w.Origin == origin && found.procedure == procedure && found.lastRefusedCall > last {
			found.lastRefusedCall = last
			g.rules[w] = found
		}
	}
}

// Expire stops refusing calls for each key whose last refusal was recorded at least RefusalTTL ago. It reports whether any
// keys are left.
func (g *OrderGuard) Expire(now time.Time) (left bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.rules, func(_ OrderKey, found refusalRule) bool { return !now.Before(found.expires) })
	g.ruleCount.Store(int32(len(g.rules)))
	if len(g.rules) == 0 {
		g.rules = nil
	}
	return g.rules != nil
}
