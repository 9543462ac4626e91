package waiting

import (
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// RefusalTTL is how long a router that has refused a call goes on refusing the calls behind it, to keep them in order. It is
// counted from the last refusal. The limit is needed because the message that ends the refusals may be lost.
const BarLife = 2 * time.Second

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
type Bars struct {
	n    atomic.Int32 // len(rules), so that Check needs no lock if it is 0
	mu   sync.Mutex
	bars map[OrderKey]bar
}

type bar struct {
	why Reason
	// procedure is the ID of the refused call's procedure. Only a probe for this procedure ends the refusals of later calls.
	procedure uint64
	last      uint64
	expires   time.Time
}

// StartRefusing records that a call was refused, so that Check refuses the later calls with the same key w, which could
// overtake it. It returns true if b was empty before, in which case the caller must begin to call Expire periodically.
func (b *Bars) Raise(w OrderKey, procedure, call uint64, why Reason, now time.Time) (first bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first = b.bars == nil
	if first {
		b.bars = map[OrderKey]bar{}
	}
	raised, ok := b.bars[w]
	if !ok || call > raised.last {
		raised = bar{why: why, procedure: procedure, last: math.MaxUint64}
	}
	raised.expires = now.Add(BarLife)
	b.bars[w] = raised
	b.n.Store(int32(len(b.bars)))
	return first
}

// Check returns a reason to refuse the call with the given number, if it could overtake a refused call with the same key w.
// Otherwise it returns 0.
func (b *Bars) Check(w OrderKey, call uint64) Reason {
	if b.n.Load() == 0 || flaw.Is(flaw.NoBars) {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	found := b.bars[w]
	if call <= found.last {
		return found.why
	}
	return 0
}

// AcceptAfter stops refusing one router's calls of procedure, for call numbers greater than last. origin is that router's
// hash.
func (b *Bars) Recall(origin, procedure, last uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for w, found := range b.bars {
		if w.Origin == origin && found.procedure == procedure && found.last > last {
			found.last = last
			b.bars[w] = found
		}
	}
}

// Expire stops refusing calls for each key whose last refusal was recorded at least RefusalTTL ago. It reports whether any
// keys are left.
func (b *Bars) Expire(now time.Time) (left bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.bars, func(_ OrderKey, found bar) bool { return !now.Before(found.expires) })
	b.n.Store(int32(len(b.bars)))
	if len(b.bars) == 0 {
		b.bars = nil
	}
	return b.bars != nil
}
