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

// GiveUpStream records in the call log that a stream has delayed a handover, and ends the stream after the given delay. It
// implements election.Callee, and may be called from any goroutine.
func (cl *calleeSide) GiveUpStream(call longcalls.Call, after time.Duration) {
	cl.NoteDelay(call)
	end := func() { cl.EndStreams([]wamp.ID{call.ID}, streamOutlastedHandoverText) }
	if after <= 0 {
		end()
		return
	}
	time.AfterFunc(after, end)
}
