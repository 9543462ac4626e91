package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP has no flow control for one call. The only means to slow a stream down is not to read its callee,
// which delays all that the callee sends. So results are buffered until their caller is far behind. Then
// a callee without other work is read at the caller's speed, and any other one at leastPace. A caller that
// is slower than that reaches the limit of its connection, and is dropped.
//
// Renewals of a lease are no other work, but they arrive behind the results. So the callee is also read at leastPace
// while a renewal is overdue.

const (
	// leastPace is in bytes per second.
	leastPace = 32 << 20
	// pacePoll is how often a callee that waits for a slow caller checks whether it has other work.
	pacePoll = 10 * time.Millisecond
	// activeFor is how long a callee is expected to send more requests after one during a stream.
	activeFor = 10 * time.Second
	// stallAfter is how long a caller may seem to read nothing. The buffers of TCP hide seconds of steady reading.
	stallAfter = 3 * time.Second
	// stalled, as invocation.ahead, stands for a caller that was awaited in vain.
	stalled = 1 << 30
)

// pacing is the state of a callee that streams. It belongs to the reading goroutine.
type pacing struct {
	requests    uint32 // Session.Requests at the last result
	activeUntil time.Time
	due         time.Time // when the results so far would have been read at leastPace
}

// noteRequests records whether the callee has sent requests since its last result. Those before the
// first result of a stream do not count.
func (cl *calleeSide) noteRequests(first bool) {
	if cl.pacing == nil {
		cl.pacing = &pacing{}
	}
	p := cl.pacing
	requests := cl.session.Requests()
	if requests != p.requests && !first {
		p.activeUntil = time.Now().Add(activeFor)
	}
	p.requests = requests
}

// pace slows a stream down after a result of the given size. ahead is what the callee has sent since the
// caller last had room.
func (cl *calleeSide) pace(id wamp.ID, caller cluster.Caller, ahead, size int) {
	room := caller.Room()
	if room == nil && ahead == 0 {
		return
	}
	p := cl.pacing
	began := time.Now()
	patience := stallAfter + time.Duration(ahead>>20)*callerWait
	for ; room != nil; room = caller.Room() {
		if time.Until(p.due) < pacePoll && (ahead == stalled || !cl.onlyStreams(id)) {
			break
		}
		cl.session.Via().BeforeWait()
		ctx, cancel := context.WithTimeout(cl.session.Context(), pacePoll)
		closed := room.WaitRoom(ctx) != nil && ctx.Err() == nil || cl.session.Context().Err() != nil
		cancel()
		if closed || time.Since(began) >= patience {
			ahead = stalled
			break
		}
	}
	if room == nil {
		ahead = 0
	} else {
		ahead = min(ahead+size, stalled)
		p.due = began.Add(max(p.due.Sub(began), 0) + time.Duration(size)*time.Second/leastPace)
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	if inv != nil {
		inv.ahead = int32(ahead)
	}
}

// onlyStreams reports whether all work of the callee is this invocation, and others with slow callers.
func (cl *calleeSide) onlyStreams(id wamp.ID) bool {
	if cl.whole.callsOpen.Load() > 0 || time.Now().Before(cl.pacing.activeUntil) {
		return false
	}
	if cl.whole.leaseRequests.Load() == 0 && cl.session.RunningJobs.RenewalOverdue() {
		return false
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for other, inv := range cl.invocations.All() {
		if other != id && inv.ahead == 0 {
			return false
		}
	}
	inv := cl.invocations.Get(id)
	return inv != nil && inv.caller.Open()
}
