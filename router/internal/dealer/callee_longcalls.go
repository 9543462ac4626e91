package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file records how long a callee's calls take, so that a handover can decide which calls to wait for. Its unexported
// functions are called with mu held.

// recordCallStart records the start of a call in its registration's statistics of call durations, which handovers use. For a
// pattern registration, it also stores the duringHandover setting of the called URI in inv.
func (cl *calleeSide) recordCallStart(inv *invocation, d *calls.Delivery) {
	reg := inv.registration
	if reg.match != wamp.Exact {
		inv.handoverPolicy = cl.dealer.realm.DuringHandover(d.URI, reg.match, reg.uri)
	}
	if reg.durationHistory == nil {
		reg.durationHistory = &longcalls.History{}
	}
	reg.durationHistory.NoteBegun(inv.since, d.Timeout, cl.handoverPause != nil)
}

// noteAnswered adds an answered call to the registration's statistics of call durations, which handovers use.
func (i *invocation) noteAnswered(took time.Duration, failed bool) {
	h := i.registration.durationHistory
	if h == nil || i.handoverPolicy != callsettings.Wait {
		return
	}
	h.NoteAnswered(i.since, took, i.progress, i.streamed && !failed)
}

// noteInterrupted adds a call that has ended without an answer to the registration's statistics of call durations, which
// handovers use.
func (i *invocation) noteInterrupted() {
	h := i.registration.durationHistory
	if h != nil && i.handoverPolicy == callsettings.Wait {
		h.NoteInterrupted(i.age(), i.streamed)
	}
}

// policyOf returns the duringHandover setting that applies to inv. For an exact registration, that is the current value. For
// a pattern, it is the value at delivery, because the called URI is not kept.
func (cl *calleeSide) policyOf(inv *invocation) callsettings.HandoverPolicy {
	reg := inv.registration
	if reg.match != wamp.Exact {
		return inv.handoverPolicy
	}
	return cl.dealer.realm.DuringHandover(reg.uri, reg.match, reg.uri)
}

// longCall returns the description of the invocation from which a handover decides whether to wait for it.
func (i *invocation) longCall(id wamp.ID, age time.Duration) longcalls.Call {
	reg := i.registration
	return longcalls.Call{
		ID: id, Age: age, Match: reg.match, URI: reg.uri, Stream: i.progress, Streamed: i.streamed,
		Overtaken: reg.durationHistory.HasAnsweredAfter(i.since), History: reg.durationHistory.Summary(),
	}
}

// SlowProcedures returns the session's procedures that would delay a handover: their last two calls were slow, and one of
// those lasted at least the given duration. It implements election.Callee.
func (cl *calleeSide) SlowProcedures(took time.Duration) (slow []longcalls.Procedure) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, reg := range cl.registrations {
		history := reg.durationHistory.Summary()
		if history.Slow() && history.Longer >= took && cl.policyOf(&invocation{registration: reg}) == callsettings.Wait {
			slow = append(slow, longcalls.Procedure{Match: reg.match, URI: reg.uri})
		}
	}
	return slow
}

// NoteDelay records in the call log that a call has delayed a handover, with advice on the setting duringHandover. It
// implements election.Callee.
func (cl *calleeSide) NoteDelay(call longcalls.Call) {
	advice := "set duringHandover: Overlap if its calls may finish beside the successor"
	if call.Stream && !call.History.FinishesStreams {
		advice = "set duringHandover: End if its streams are endless, or Overlap if they may finish beside the successor"
	}
	cl.dealer.endedCalls.Add(&calllog.Call{
		Cause: calllog.HandoverDelayed, Realm: cl.dealer.name, URI: call.URI, Detail: advice, Caller: cl.name(), Took: call.Age, Ran: call.Age,
		Declared: &calllog.Pattern{Match: call.Match, URI: call.URI},
	})
}
