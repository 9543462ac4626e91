package httpapi

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
)

// errNoMemory is the cause with which a request is canceled if its answer or events do not fit in the router's memory
// budget.
var errNoMemory = errors.New("the router has no memory left for the answer (limits.memory)")

// responseBudget tracks the bytes of results and events that HTTP clients have yet to read. They may use three eighths of the
// router's memory budget, or one eighth while the budget is exhausted. Beyond that, requests are dropped, so that clients
// that do read are still served. Each request may always hold budget.MaxSmallRequest bytes.
type responseBudget struct {
	memory *budget.Budget

	mu    sync.Mutex
	bytes int64
	large map[*responseReservation]struct{} // the requests whose unread response exceeds budget.MaxSmallRequest bytes
}

// responseReservation tracks the bytes that the client of one HTTP request has yet to read.
type responseReservation struct {
	pool    *responseBudget
	stalled func() bool
	drop    func(cause error) // must not block

	// Guarded by pool.mu.
	bytes  int
	closed bool
}

// take reserves n more bytes for the request's unread response. If they do not fit in the memory budget, it cancels the
// request and returns false.
func (r *responseReservation) take(n int) bool {
	u := r.pool
	u.mu.Lock()
	defer u.mu.Unlock()
	if r.closed {
		return false
	}
	if r.bytes+n > budget.MaxSmallRequest {
		if !u.fits(n) && !u.evictToFit(r, n) {
			r.evict()
			return false
		}
		u.large[r] = struct{}{}
	}
	r.bytes += n
	u.bytes += int64(n)
	u.memory.Force(n)
	return true
}

func (r *responseBudget) fits(n int) bool {
	limit, after := r.memory.Limit(), r.bytes+int64(n)
	return limit == 0 || len(r.large) == 0 || after <= limit/8 || after <= limit/8*3 && r.memory.Used()+int64(n) <= limit
}

// underMemoryPressure reports whether the responses that HTTP clients have yet to read use more than an eighth of the
// router's memory budget, or more than half of that budget is in use overall.
func (r *responseBudget) underMemoryPressure() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	limit := r.memory.Limit()
	return limit > 0 && (r.bytes > limit/8 || r.memory.Used() > limit/2)
}

// spare returns how many more bytes the unread responses may use, less what may be on its way to each of them. It returns 0 if
// more than half of the router's memory budget is in use.
func (r *responseBudget) spare() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	limit := r.memory.Limit()
	switch {
	case limit == 0:
		return math.MaxInt64
	case r.memory.Used() > limit/2:
		return 0
	}
	return limit/8*3 - r.bytes - int64(len(r.large))*calls.StreamWindow
}

// evictToFit cancels other requests until n more bytes fit in memory for the given request, and reports whether they fit. It
// starts with the request with the most unread bytes. It cancels a request only if its client has stopped reading, or if it
// holds at least twice as much as the given request would.
func (r *responseBudget) evictToFit(taker *responseReservation, n int) bool {
	var slow []*responseReservation
	for a := range r.large {
		if a != taker && (a.bytes >= 2*(taker.bytes+n) || a.stalled()) {
			slow = append(slow, a)
		}
	}
	slices.SortFunc(slow, func(a, b *responseReservation) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, a := range slow {
		if a.evict(); r.fits(n) {
			return true
		}
	}
	return false
}

// refund returns n bytes to the memory budget, after they were written to the client.
func (r *responseReservation) refund(n int) {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	if !r.closed {
		r.release(n)
	}
}

// close returns all bytes reserved for the response to the memory budget. Later reservations fail.
func (r *responseReservation) close() {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	r.closed = true
	r.release(r.bytes)
}

// evict releases the memory reserved for the response, and cancels its request. Both evict and release require r.pool.mu.
func (r *responseReservation) evict() {
	r.closed = true
	r.release(r.bytes)
	r.drop(errNoMemory)
}

func (r *responseReservation) release(n int) {
	r.pool.bytes -= int64(n)
	r.pool.memory.Give(n)
	if r.bytes -= n; r.bytes <= budget.MaxSmallRequest {
		delete(r.pool.large, r)
	}
}
