package dealer

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// callEndWait is how long a CALL beyond Limits.CallsInFlight waits for another call to end.
	// After a timeout the next calls do not wait, until the session is below the limit again.
	callEndWait = time.Second
	// hardLimitFactor is the ratio of a session's hard limits, at which calls are refused, to its configured limits, at which
	// calls wait.
	hardLimitFactor = 4
)

// admitCall waits while the session has too many calls in flight. It returns false when the call is
// to be refused.
func (cl *callerSide) admitCall() bool {
	limit := int64(cl.dealer.limits.CallsInFlight)
	open := int64(cl.callsOpen.Load())
	if limit == 0 || open < limit {
		cl.skipCallWait = false
		return true
	}
	if !cl.skipCallWait && !cl.parent.hasInvocations() {
		cl.skipCallWait = !cl.awaitCallEnd(limit)
	}
	return int64(cl.callsOpen.Load()) < limit*hardLimitFactor
}

// awaitCallEnd waits until fewer than limit calls are open. It returns false on a timeout.
func (cl *callerSide) awaitCallEnd(limit int64) bool {
	cl.awaitsCallEnd.Store(true)
	defer cl.awaitsCallEnd.Store(false)
	cl.session.Via().BeforeWait()
	timeout := time.NewTimer(callEndWait)
	defer timeout.Stop()
	for int64(cl.callsOpen.Load()) >= limit {
		select {
		case <-cl.callEnds:
		case <-timeout.C:
			return false
		case <-cl.session.Context().Done():
			return false
		}
	}
	return true
}

// callEnded decrements the number of open calls, and wakes awaitCallEnd.
func (cl *callerSide) callEnded() {
	cl.callsOpen.Add(-1)
	if cl.awaitsCallEnd.Load() {
		select {
		case cl.callEnds <- struct{}{}:
		default:
		}
	}
}

func (cl *callerSide) refuseTooManyCalls(request wamp.ID) {
	cl.dealer.counts.refusedCalls.Add(1)
	cl.refuseCall(request, wamp.ErrUnavailable, fmt.Sprintf(
		"%d calls of this session are in flight: wait for answers before calling again", cl.callsOpen.Load()))
}
