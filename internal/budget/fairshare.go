package budget

import (
	"context"
	"time"
)

// A flow is the group of calls that queue.fairness treats as one caller. The memory of a waiting call cannot be reclaimed,
// so flows are stopped before the memory is used up: a flow may hold only a multiple of the free memory. The largest flow
// reaches that threshold first, and some memory always remains for smaller flows (Choudhury and Hahne, "Dynamic queue length
// thresholds", 1998).
const (
	// fairShareFactor limits the waiting calls of one caller, as queue.fairness groups them, to this multiple of the free memory.
	// So a single caller can fill four fifths of a budget.
	fairShareFactor = 4
	// minFairShare is how many bytes the waiting calls of one caller, as queue.fairness groups them, may hold without exceeding
	// a fair share.
	minFairShare = 64 << 10
	// fairShareRetryDelay is how long a caller that exceeds its fair share of the memory waits before it tries again.
	fairShareRetryDelay = 200 * time.Millisecond
)

// CheckShare returns nil if the waiting calls of one caller, as queue.fairness groups them, may hold a total of bytes, given
// the free memory in b's ancestors. Otherwise it returns the refused request, on which the caller can wait. It reserves
// nothing.
func (b *Budget) CheckShare(bytes int) *Shortfall {
	if b == nil || bytes <= minFairShare {
		return nil
	}
	needed := int64(bytes / fairShareFactor)
	for at := b.parent; at != nil; at = at.parent {
		if !at.hasFree(needed) || !at.realmCap.hasFree(needed) {
			return &Shortfall{budget: at, exceedsRealmCap: at.realmCap != nil, exceedsFairShare: true}
		}
		if at.guaranteedBytes.Load()-at.Used() >= needed {
			break
		}
	}
	return nil
}

// hasFree reports whether n bytes are free below b's limit. The memory that is set aside for small requests does not count
// as free, because a large call could not use it.
func (b *Budget) hasFree(n int64) bool { return b.Limit() == 0 || b.Limit()-b.Used() >= n }

// OfFlow reports whether the request for memory was refused because its caller, as queue.fairness groups callers, exceeds a
// fair share.
func (s *Shortfall) OfFlow() bool { return s.exceedsFairShare }

// awaitFairShare sleeps for fairShareRetryDelay, or until ctx ends. A caller above its fair share of the memory polls in this way, because
// in a budget's queue it would block callers that use less.
func awaitFairShare(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(fairShareRetryDelay):
		return nil
	}
}
