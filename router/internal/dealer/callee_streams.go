package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// EndStreams interrupts the given invocations, and sends their callers wamp.error.canceled with reason as its text. It
// implements election.Callee, and may be called from any goroutine.
func (cl *calleeSide) EndStreams(invocations []wamp.ID, reason string) {
	var callers []calls.Caller
	var ages []time.Duration
	cl.mu.Lock()
	for _, id := range invocations {
		inv := cl.invocations.Get(id)
		if inv == nil || !inv.caller.Open() {
			continue
		}
		callers = append(callers, inv.caller)
		ages = append(ages, inv.age())
		if !cl.session.Has(session.CalleeCanceling) {
			cl.abandonInvocation(id, inv, wamp.ErrCanceled)
			continue
		}
		cl.killInvocation(id, inv, wamp.ErrCanceled)
	}
	cl.unlock(nil)
	for i, caller := range callers {
		answer := failure(wamp.ErrCanceled, reason)
		if reason == election.EndedByPolicy {
			answer.Payload.Kwargs = endedByPolicy
			answer.Served = ages[i]
		}
		caller.Answer(answer)
	}
}

const streamOutlastedHandoverText = "the stream was ended because streams of this procedure outlasted failover.finishWithin in a planned handover: open it again"

// GiveUpStream records in the call log that a stream has delayed a handover, and ends the stream after the given delay. If
// reelects is true, it does both only if the session is a standby by then. It implements election.Callee, and may be called
// from any goroutine.
func (cl *calleeSide) GiveUpStream(call longcalls.Call, after time.Duration, reelects bool) {
	if !reelects {
		cl.NoteDelay(call)
	}
	if after <= 0 {
		cl.EndStreams([]wamp.ID{call.ID}, streamOutlastedHandoverText)
		return
	}
	number := cl.numberGiveUp(call.ID)
	time.AfterFunc(after, func() {
		if !cl.isLatestGiveUp(call.ID, number) {
			return
		}
		if reelects {
			if cl.activityIn(cl.dealer.realm.ElectionOf(call.Match, call.URI)) != standby {
				return
			}
			cl.NoteDelay(call)
		}
		cl.EndStreams([]wamp.ID{call.ID}, streamOutlastedHandoverText)
	})
}

// numberGiveUp counts a further deadline of an invocation, and returns its number.
func (cl *calleeSide) numberGiveUp(id wamp.ID) uint8 {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	if inv == nil {
		return 0
	}
	inv.giveUps++
	return inv.giveUps
}

// isLatestGiveUp reports whether an invocation is open, and no deadline has replaced the one with the given number.
func (cl *calleeSide) isLatestGiveUp(id wamp.ID, number uint8) bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	return inv != nil && inv.giveUps == number
}
