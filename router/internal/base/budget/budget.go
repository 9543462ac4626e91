// Package budget bounds the memory that a router uses for its clients. The router has one budget. Those of
// sessions are parts of it.
//
// Each realm has a budget for calls and one for its lists, which are parts of the router's too (realms.go). Below its
// floor a realm gets memory even when the router's budget is used up, and a cap from realmLimits bounds it from above.
// Every router counts all records of the cluster, and the router of a session refuses what does not fit. Memory for
// converting a payload to another serialization is not counted: the result is bounded by the receiver's limit, and
// package semaphore lets few large conversions run at once.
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
	limit   atomic.Int64 // 0: none
	parent  *Budget
	reserve bool // for small amounts, see NewWithReserve
	used    atomic.Int64
	// floor is how much the budget gets even when its parents are used up, and realmCap a further budget that it
	// takes from; see realms.go.
	floor    atomic.Int64
	realmCap *Budget
	// ceiling is nil if the floor always applies.
	ceiling atomic.Pointer[ceiling]

	waiting atomic.Int32
	mu      sync.Mutex
	queues  [2]queue // for large and for small amounts: see NewWithReserve
}

type queue []*waiter

type waiter struct {
	bytes int64
	ready chan struct{}
}

// New returns a budget of limit bytes, or without its own limit when that is 0. Memory is also
// taken from parent, which may be nil.
func New(limit int64, parent *Budget) *Budget {
	b := &Budget{parent: parent}
	b.limit.Store(limit)
	return b
}

const (
	// Small is the largest amount that may be taken from a reserve.
	Small = 32 << 10
	// reservePart is the fraction of the limit that is reserved: a quarter.
	reservePart = 4
)

// NewWithReserve is New for a budget with a reserve for small amounts: they can exceed the limit by
// a quarter. So small messages do not wait for large ones.
func NewWithReserve(limit int64, parent *Budget) *Budget {
	b := New(limit, parent)
	b.reserve = true
	return b
}

// SetLimit changes the limit. Memory beyond a smaller limit stays taken.
func (b *Budget) SetLimit(limit int64) {
	if b.limit.Swap(limit) != limit {
		b.wake()
	}
}

// Take reserves bytes. It returns nil, or the Room to wait for when the budget or a parent has too
// few left. An unused budget accepts any amount, so that a single large message always fits.
func (b *Budget) Take(bytes int) *Room {
	n := int64(bytes)
	for at := b; at != nil; at = at.parent {
		if room := at.takeWithCap(n); room != nil {
			for done := b; done != at; done = done.parent {
				done.give(n)
			}
			return room
		}
		if floor := at.floor.Load(); floor > 0 && at.used.Load() <= floor && at.belowCeiling(n) {
			at.parent.Force(bytes)
			return nil
		}
	}
	return nil
}

// Force reserves bytes even beyond the limit, for what can neither wait nor be refused.
func (b *Budget) Force(bytes int) {
	for at := b; at != nil; at = at.parent {
		at.used.Add(int64(bytes))
		at.realmCap.Force(bytes)
	}
}

// Spare reports whether the outermost budget has room for bytes, with an eighth of its limit left over. So
// must the cap of a realm.
func (b *Budget) Spare(bytes int) bool {
	for b.parent != nil {
		if b.realmCap != nil && !b.realmCap.Spare(bytes) {
			return false
		}
		b = b.parent
	}
	return b.fits(b.Used()+b.Limit()/8, int64(bytes))
}

// Give returns bytes that were taken.
func (b *Budget) Give(bytes int) {
	for at := b; at != nil; at = at.parent {
		at.give(int64(bytes))
	}
}

// Acquire is Take, and waits for room until ctx ends. It returns the error of ctx.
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

// Waiting reports whether anything waits for room.
func (b *Budget) Waiting() bool { return b != nil && b.waiting.Load() > 0 }

// Used returns how many bytes are taken.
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

// ConversionLimit returns how large a message may become when it is converted to another serialization: a quarter
// of the budget, but enough for the largest message in base64. Conversions are not counted; package semaphore bounds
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
	if b.reserve && n <= Small {
		used -= limit / reservePart
	}
	return limit == 0 || used <= 0 || used+n <= limit
}

// takeWithCap takes n bytes from the budget and from its realm's cap, or from neither.
func (b *Budget) takeWithCap(n int64) *Room {
	if b.realmCap != nil && !b.realmCap.take(n) {
		return &Room{budget: b.realmCap, bytes: n, ofCap: true}
	}
	if b.take(n) {
		return nil
	}
	b.realmCap.Give(int(n))
	return &Room{budget: b, bytes: n, ofCap: b.realmCap != nil}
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

func (b *Budget) give(n int64) {
	b.used.Add(-n)
	b.realmCap.Give(int(n))
	if b.waiting.Load() > 0 {
		b.wake()
	}
}

// queue returns the queue for n bytes.
func (b *Budget) queue(n int64) *queue {
	if b.reserve && n <= Small {
		return &b.queues[1]
	}
	return &b.queues[0]
}

// wake wakes those waiters, in the order of each queue, that fit together.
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

// Room is a request for memory that did not fit.
type Room struct {
	budget *Budget
	bytes  int64
	ofCap  bool
	ofFlow bool
}

// Of reports whether b itself has too few bytes left, and not a parent.
func (r *Room) Of(b *Budget) bool { return r.budget == b }

// WaitRoom blocks until there may be room, or ctx ends, and then returns the error of ctx. Others
// may take the room first: call Take again.
func (r *Room) WaitRoom(ctx context.Context) error {
	if r.ofFlow {
		return awaitShare(ctx)
	}
	b, w := r.budget, &waiter{bytes: r.bytes, ready: make(chan struct{})}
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
