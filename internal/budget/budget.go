// Package budget bounds the memory that a router uses for its clients. The router has one root budget, and the budgets of
// sessions are its descendants.
//
// Each realm has one budget for calls and one for registrations, subscriptions and testaments, also below the root
// (realms.go). A realm's floor is the amount that it gets even when the router's budget is used up. Its cap, from
// realmLimits, is its maximum. Every router accounts for all records of the cluster, and a session's own router refuses
// requests that do not fit. Memory for converting a payload to another serialization is not accounted for: the receiver's
// limit bounds the result, and a [Semaphore] lets few large conversions run at once.
package budget

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// Budget is an amount of memory in bytes that its users share. It is safe for concurrent use. A nil
// *Budget has no limit.
type Budget struct {
	limit      atomic.Int64 // 0 means no limit
	parent     *Budget
	hasReserve bool // small amounts may exceed the limit; see NewWithReserve
	used       atomic.Int64
	// guaranteedBytes is the memory that the budget gets even when its parents are used up. realmCap is the budget that
	// enforces the realm's memory limit; it is charged in addition to the parents. See realms.go.
	guaranteedBytes atomic.Int64
	realmCap        *Budget
	// guaranteeCondition restricts the budget's guaranteed memory to times when the parent's usage is below a threshold. It
	// is nil if the guarantee always applies.
	guaranteeCondition atomic.Pointer[guaranteeCondition]

	waiting atomic.Int32
	mu      sync.Mutex
	queues  [2]queue // waiters for large and for small amounts; see NewWithReserve
}

type queue []*waiter

type waiter struct {
	bytes int64
	ready chan struct{}
}

// New returns a budget of limit bytes. With a limit of 0, only parent limits it. Each reservation is also charged to parent,
// which may be nil.
func New(limit int64, parent *Budget) *Budget {
	b := &Budget{parent: parent}
	b.limit.Store(limit)
	return b
}

const (
	// MaxSmallRequest is the largest request, in bytes, that may exceed the limit of a budget from NewWithReserve.
	MaxSmallRequest = 32 << 10
	// reserveDivisor sets the size of the reserve for small requests, which is limit/reserveDivisor.
	reserveDivisor = 4
)

// NewWithReserve is like New, but requests of up to MaxSmallRequest bytes may exceed the limit by a quarter. So small
// messages do not wait for large ones.
func NewWithReserve(limit int64, parent *Budget) *Budget {
	b := New(limit, parent)
	b.hasReserve = true
	return b
}

// SetLimit changes the limit. Existing reservations stay valid even if they exceed the new limit.
func (b *Budget) SetLimit(limit int64) {
	if b.limit.Swap(limit) != limit {
		b.wake()
	}
}

// Take reserves bytes and returns nil. If the budget or a parent has too little left, it reserves nothing, and returns a
// Shortfall, with which the caller can wait for free memory. An unused budget accepts any amount, so that a single large
// message always fits.
func (b *Budget) Take(bytes int) *Shortfall {
	n := int64(bytes)
	for at := b; at != nil; at = at.parent {
		if room := at.takeWithCap(n); room != nil {
			for done := b; done != at; done = done.parent {
				done.release(n)
			}
			return room
		}
		if floor := at.guaranteedBytes.Load(); floor > 0 && at.used.Load() <= floor && at.mayUseGuarantee(n) {
			at.parent.Force(bytes)
			return nil
		}
	}
	return nil
}

// Force reserves bytes even beyond the limit. It is for data that can neither wait nor be refused.
func (b *Budget) Force(bytes int) {
	for at := b; at != nil; at = at.parent {
		at.used.Add(int64(bytes))
		at.realmCap.Force(bytes)
	}
}

// Spare reports whether the given number of bytes would fit within both the router's and the realm's memory limit, with an
// eighth of each limit still free.
func (b *Budget) Spare(bytes int) bool {
	for b.parent != nil {
		if b.realmCap != nil && !b.realmCap.Spare(bytes) {
			return false
		}
		b = b.parent
	}
	return b.fits(b.Used()+b.Limit()/8, int64(bytes))
}

// Give releases reserved bytes.
func (b *Budget) Give(bytes int) {
	for at := b; at != nil; at = at.parent {
		at.release(int64(bytes))
	}
}

// Acquire reserves bytes, and waits for them if necessary. If ctx ends first, it returns ctx.Err().
func (b *Budget) Acquire(ctx context.Context, bytes int) error {
	for {
		room := b.Take(bytes)
		if room == nil {
			return nil
		}
		if err := room.WaitRoom(ctx); err != nil {
			return err
		}
	}
}

// Waiting reports whether any goroutine is waiting for memory from this budget.
func (b *Budget) Waiting() bool { return b != nil && b.waiting.Load() > 0 }

// Used returns the number of reserved bytes.
func (b *Budget) Used() int64 {
	if b == nil {
		return 0
	}
	return b.used.Load()
}

// Limit returns the limit in bytes; 0 is no limit.
func (b *Budget) Limit() int64 {
	if b == nil {
		return 0
	}
	return b.limit.Load()
}

// ConversionLimit returns how large a message may become when it is converted to another serialization: a quarter of the
// budget, but enough for the largest message in base64. Conversions are not charged to the budget; a Semaphore bounds
// their number.
func (b *Budget) ConversionLimit() int {
	const least = 24 << 20
	if b.Limit() == 0 {
		return math.MaxInt
	}
	return int(min(max(b.Limit()/4, least), math.MaxInt32))
}

func (b *Budget) fits(used, n int64) bool {
	limit := b.limit.Load()
	if b.hasReserve && n <= MaxSmallRequest {
		used -= limit / reserveDivisor
	}
	return limit == 0 || used <= 0 || used+n <= limit
}

// takeWithCap reserves n bytes in both b and b.realmCap and returns nil, or reserves nothing and returns the failed request.
func (b *Budget) takeWithCap(n int64) *Shortfall {
	if b.realmCap != nil && !b.realmCap.take(n) {
		return &Shortfall{budget: b.realmCap, bytes: n, exceedsRealmCap: true}
	}
	if b.take(n) {
		return nil
	}
	b.realmCap.Give(int(n))
	return &Shortfall{budget: b, bytes: n, exceedsRealmCap: b.realmCap != nil}
}

func (b *Budget) take(n int64) bool {
	for {
		used := b.used.Load()
		if !b.fits(used, n) {
			return false
		}
		if b.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

func (b *Budget) release(n int64) {
	b.used.Add(-n)
	b.realmCap.Give(int(n))
	if b.waiting.Load() > 0 {
		b.wake()
	}
}

// queue returns the queue in which a request for n bytes waits.
func (b *Budget) queue(n int64) *queue {
	if b.hasReserve && n <= MaxSmallRequest {
		return &b.queues[1]
	}
	return &b.queues[0]
}

// wake wakes waiters from the front of each queue, as long as their requests together fit into the budget.
func (b *Budget) wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	used := b.used.Load()
	for i := range b.queues {
		for q := &b.queues[i]; len(*q) > 0 && b.fits(used, (*q)[0].bytes); b.waiting.Add(-1) {
			used += (*q)[0].bytes
			close((*q)[0].ready)
			*q = slices.Delete(*q, 0, 1)
		}
	}
}

// Shortfall describes a request for memory that did not fit into a budget, so that the caller can wait until memory is
// released.
type Shortfall struct {
	budget           *Budget
	bytes            int64
	exceedsRealmCap  bool
	exceedsFairShare bool
}

// Of reports whether b is the budget that had too little memory for the request, as opposed to one of its parents.
func (s *Shortfall) Of(b *Budget) bool { return s.budget == b }

// WaitRoom blocks until the request may fit, and returns nil. If ctx ends first, it returns ctx.Err(). It reserves nothing,
// so the caller must call Take again.
func (s *Shortfall) WaitRoom(ctx context.Context) error {
	if s.exceedsFairShare {
		return awaitFairShare(ctx)
	}
	b, w := s.budget, &waiter{bytes: s.bytes, ready: make(chan struct{})}
	b.mu.Lock()
	q := b.queue(w.bytes)
	*q = append(*q, w)
	b.waiting.Add(1)
	b.mu.Unlock()
	b.wake() // memory may have been returned before this waiter was counted
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
	}
	b.mu.Lock()
	if i := slices.Index(*q, w); i >= 0 {
		*q = slices.Delete(*q, i, i+1)
		b.waiting.Add(-1)
	}
	b.mu.Unlock()
	b.wake() // the next waiters may fit now
	return ctx.Err()
}
