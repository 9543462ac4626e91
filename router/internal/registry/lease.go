package registry

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// LeaseDuration is how long a router may keep choosing callees and approving registrations for the procedures assigned
	// to it. It counts from the sending of a heartbeat that a majority of the routers has confirmed. It applies with
	// partitionPolicy Majority, and is unrelated to the lease of a background job.
	LeaseDuration = member.BreakAfter
	// StepTimeout is the longest normal interval between two passes of the router's control loop, which are due every few
	// tens of milliseconds. After a longer pause, the router must check whether the other routers have declared it lost,
	// which they do after member.BreakAfter.
	StepTimeout = member.BreakAfter * 5 / 8
)

var processStart = time.Now()

// MonotonicNanos returns a time in nanoseconds, roughly since 1970, for comparisons. It uses the
// monotonic clock, so it is unaffected when the system clock is set.
func MonotonicNanos(t time.Time) int64 { return processStart.UnixNano() + int64(t.Sub(processStart)) }

// HasLease reports whether this router may act as the owner of its slots (hash buckets of procedures). With partitionPolicy
// Available it always may. With Majority, a majority of the routers must have confirmed a recent heartbeat. This permission
// expires before another router can take over.
func (t *Table) HasLease(now time.Time) bool {
	if t.Quorum.Load() == 0 || t.Flaw.Is(flaw.NoLease) {
		return true
	}
	since := MonotonicNanos(now) - int64(LeaseDuration)
	confirmers := t.Side()
	t.Members.Range(func(_, v any) bool {
		m := v.(*Member)
		if m.LastConfirmed.Load() <= since {
			return true
		}
		confirmers.Add(m.Voter())
		return !confirmers.IsMajority()
	})
	return confirmers.IsMajority()
}

// ActingEpoch returns the epoch (generation number) of this router's ownership of s, a hash bucket of procedures for which
// the owner chooses callees and approves registrations. It returns 0 if the router must not do that now: it is not the
// owner, it may have been replaced while it was paused or partitioned, or it lacks another router's registrations, as just
// after a partition has healed.
func (t *Table) ActingEpoch(s *Slot, now time.Time) uint64 {
	epoch := s.Active.Load()
	if epoch == 0 || t.ListsIncomplete.Load() || t.OwnershipUnsure.Load() || !t.responsive(now) && !t.Flaw.Is(flaw.NoOwnershipCheck) || !t.HasLease(now) {
		return 0
	}
	return epoch
}

// HeartbeatConfirmedSince reports whether another replica has confirmed a heartbeat that was sent
// after the given time.
func (t *Table) HeartbeatConfirmedSince(since time.Time) bool {
	confirmed, after := false, MonotonicNanos(since)
	t.Members.Range(func(_, v any) bool {
		confirmed = v.(*Member).LastConfirmed.Load() > after
		return !confirmed
	})
	return confirmed
}

// responsive reports whether the other routers cannot have declared this router lost: its control loop has run recently, or
// another router has confirmed a recent heartbeat.
func (t *Table) responsive(now time.Time) bool {
	return MonotonicNanos(now)-t.LastStep.Load() <= int64(StepTimeout) || t.HeartbeatConfirmedSince(now.Add(-LeaseDuration))
}

// MinorityError returns the error for an operation that needs a majority while this replica is in the minority. The message
// begins with the given description of the operation.
func (t *Table) MinorityError(what string) *Error {
	return &Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
		"%s: this router cannot reach more than half of the %d routers, and the cluster's partitionPolicy is Majority; connect to another router", what, t.Quorum.Load())}
}
