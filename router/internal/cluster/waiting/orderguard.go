package waiting

import (
	"cmp"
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
	procedure uint64
	// refused begins at the first refused call, and is endless until the probe arrives. Calls before it may still be on a slower
	// path. They pass, or a call with a credit could be refused at each attempt, because of a call that was sent behind it.
	refused callRange
	// formerlyRefused covers the key's earlier ranges, whose calls may still be on a path that their probe has not taken.
	formerlyRefused callRange
	expires         time.Time
}

// callRange holds the call numbers from first to last. The zero value holds none, since numbers begin at 1.
type callRange struct{ first, last uint64 }

func (r callRange) contains(call uint64) bool { return r.first <= call && call <= r.last }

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
	if !ok || call > raised.refused.last {
		former := callRange{min(cmp.Or(raised.formerlyRefused.first, raised.refused.first), raised.refused.first), raised.refused.last}
		raised = refusalRule{why: why, procedure: procedure, refused: callRange{call, math.MaxUint64}, formerlyRefused: former}
	}
	if !raised.formerlyRefused.contains(call) {
		raised.refused.first = min(raised.refused.first, call)
	}
	raised.expires = now.Add(RefusalTTL)
	g.rules[w] = raised
	g.ruleCount.Store(int32(len(g.rules)))
	return first
}

// RefuseAllFrom is like StartRefusing, but for a call that was accepted at first. A probe may have passed that call, so all later
// calls are refused until the next probe.
func (g *OrderGuard) RefuseAllFrom(w OrderKey, call uint64, why Reason, now time.Time) (first bool) {
	first = g.StartRefusing(w, w.Procedure, call, why, now)
	g.mu.Lock()
	defer g.mu.Unlock()
	rule, ok := g.rules[w]
	if ok {
		rule.refused = callRange{min(rule.refused.first, call), math.MaxUint64}
		g.rules[w] = rule
	}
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
	if found.refused.contains(call) || found.formerlyRefused.contains(call) {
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
		if w.Origin == origin && found.procedure == procedure && found.refused.last > last {
			found.refused.last = last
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
