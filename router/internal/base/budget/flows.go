package budget

import (
	"context"
	"time"
)

// Memory that a waiting call has taken cannot be taken back. So the flows of queue.fairness are stopped before the
// memory is used up: a flow may hold a multiple of what is still free. The largest flow reaches that threshold first, and
// some memory always remains for smaller ones (Choudhury and Hahne, "Dynamic queue length thresholds", 1998).
const (
	// flowFactor is that multiple. A single flow can fill four fifths of a budget.
	flowFactor = 4
	// smallFlow is the size up to which only Take limits a flow.
	smallFlow = 64 << 10
	// flowPause is how long a flow above its share waits before it checks again.
	flowPause = 200 * time.Millisecond
)

// CheckShare returns nil if a flow may hold bytes of the budgets that b shares with others. Otherwise it returns the
// Room to wait for. It reserves nothing.
func (b *Budget) CheckShare(bytes int) *Room {
	if b == nil || bytes <= smallFlow {
		return nil
	}
	needed := int64(bytes / flowFactor)
	for at := b.parent; at != nil; at = at.parent {
		if !at.hasFree(needed) || !at.realmCap.hasFree(needed) {
			return &Room{budget: at, ofCap: at.realmCap != nil, ofFlow: true}
		}
		if at.floor.Load()-at.Used() >= needed {
			break
		}
	}
	return nil
}

// hasFree reports whether n bytes are left without the reserve, which a large call of another flow could not use.
func (b *Budget) hasFree(n int64) bool { return b.Limit() == 0 || b.Limit()-b.Used() >= n }

// OfFlow reports whether the Room is a result of CheckShare.
func (r *Room) OfFlow() bool { return r.ofFlow }

// awaitShare pauses a flow. It does not join the waiters of a budget, where it would stand in front of smaller flows.
func awaitShare(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(flowPause):
		return nil
	}
}
