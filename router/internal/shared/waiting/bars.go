package waiting

import (
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// BarLife is how long a bar lasts after the last call that it was raised for. Its recall may be lost.
const BarLife = 2 * time.Second

// Way identifies calls that must not overtake each other. Fields that do not matter are 0.
type Way struct {
	// Origin is the router of the callers.
	Origin    uint64
	Procedure uint64
	// Callee is a stamp, or without a Procedure a session.
	Callee uint64
}

// Bars keep calls in order. A router that has returned a call also returns those that were sent
// behind it, even if there is room by then. The origin's recall names the last of them. The zero value
// has no bars. It is safe for concurrent use.
type Bars struct {
	n    atomic.Int32 // so that calls need no lock if there are none
	mu   sync.Mutex
	bars map[Way]bar
}

type bar struct {
	why       Reason
	procedure uint64 // whose recall ends it
	last      uint64
	expires   time.Time
}

// Raise bars a way, because a call of the procedure was returned. It reports whether this is the
// first bar. Expire must then be called from time to time.
func (b *Bars) Raise(w Way, procedure, call uint64, why Reason, now time.Time) (first bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first = b.bars == nil
	if first {
		b.bars = map[Way]bar{}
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

// Check returns why the call with this number must be returned, or 0.
func (b *Bars) Check(w Way, call uint64) Reason {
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

// Recall ends the bars of a procedure for the origin's calls after last.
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

// Expire removes old bars, and reports whether any are left.
func (b *Bars) Expire(now time.Time) (left bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.bars, func(_ Way, found bar) bool { return !now.Before(found.expires) })
	b.n.Store(int32(len(b.bars)))
	if len(b.bars) == 0 {
		b.bars = nil
	}
	return b.bars != nil
}
