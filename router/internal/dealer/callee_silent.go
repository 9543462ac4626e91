package dealer

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The methods in this file detect and handle a callee that has stopped responding. They may be called from any goroutine.

// SilenceLimits returns how long this callee may be unresponsive: the strictest limits among its confirmed registrations.
// The argument maps registration ids to their declared limits.
func (cl *calleeSide) SilenceLimits(declared map[wamp.ID]liveness.Limits) (limits liveness.Limits) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	add := func(id wamp.ID) {
		reg := cl.registrations[id]
		if reg != nil && reg.confirmed {
			limits = limits.Min(declared[reg.declarationID])
		}
	}
	figures := cl.dealer.stats.Load()
	covered := figures != nil && len(figures.servicePatterns) > 0
	if !covered && len(declared) < len(cl.registrations) { // iterate over the smaller map; either can be very large
		for id := range declared {
			add(id)
		}
		return limits
	}
	for id := range cl.registrations {
		add(id)
	}
	return limits
}

// RegistrationIDs returns the ids of the session's registrations, in no order.
func (cl *calleeSide) RegistrationIDs() []wamp.ID {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return slices.Collect(maps.Keys(cl.registrations))
}

// GiveUpCalls reports the open invocations of an unresponsive callee as lost, so that the callers' routers send them to
// another callee. It considers only registrations for which canResend returns true. Late answers are dropped. Calls that
// cannot be resent stay open, since the callee may still answer.
func (cl *calleeSide) GiveUpCalls(canResend func(registration wamp.ID) bool) {
	cl.giveUp(func(inv *invocation) bool { return inv.resendable(canResend) }, cl.abandonInvocation)
}

// EndCallsOfLostHost reports the open invocations of the registrations for which ends returns true as lost, even those that
// cannot be resent. The callee is interrupted, in case its host returns.
func (cl *calleeSide) EndCallsOfLostHost(ends func(registration wamp.ID) bool) {
	detach := cl.abandonInvocation
	if cl.session.Has(session.CalleeCanceling) {
		detach = cl.interruptEndedCall
	}
	cl.giveUp(func(inv *invocation) bool { return inv.caller.Open() && ends(inv.registration.id) }, detach)
}

// giveUp detaches the selected invocations from their callers, and answers the calls as lost.
func (cl *calleeSide) giveUp(selected func(*invocation) bool, detach func(id wamp.ID, inv *invocation, reason string)) {
	var lost []calls.Caller
	cl.mu.Lock()
	for _, id := range cl.selectInvocations(selected) {
		inv := cl.invocations.Get(id)
		c := trackerOf(inv.caller)
		if c != nil {
			c.clearCallee(cl)
		}
		lost = append(lost, inv.caller)
		detach(id, inv, wamp.ErrCanceled)
	}
	cl.unlock(nil)
	for _, caller := range lost {
		caller.Answer(lostCallee())
	}
}

// lostCallee returns the answer for a call whose callee has stopped responding.
func lostCallee() *calls.Answer {
	answer := failure(wamp.ErrCanceled, "the callee became unreachable before it answered")
	answer.Lost = true
	return answer
}

// selectInvocations returns the sorted ids of the selected invocations, so that they can be changed afterwards. Called with mu
// held.
func (cl *calleeSide) selectInvocations(selected func(*invocation) bool) []wamp.ID {
	var ids []wamp.ID
	for id, inv := range cl.invocations.All() {
		if selected(&inv) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// DuplicateCalls asks the callers' routers to send the open idempotent calls of a frozen callee to a second callee. They
// ignore the request for a call whose duplicate is open. The invocations stay open. canDuplicate selects the registrations, and returns this callee's stamp.
func (cl *calleeSide) DuplicateCalls(canDuplicate func(registration wamp.ID) (stamp uint64, ok bool)) {
	type request struct {
		caller calls.Caller
		stamp  uint64
	}
	var requests []request
	cl.mu.Lock()
	for _, id := range cl.selectInvocations(func(inv *invocation) bool { return !inv.notResendable && inv.caller.Open() }) {
		inv := cl.invocations.Get(id)
		stamp, ok := canDuplicate(inv.registration.id)
		if ok {
			requests = append(requests, request{inv.caller, stamp})
		}
	}
	cl.mu.Unlock()
	for _, r := range requests {
		r.caller.Duplicate(r.stamp)
	}
}

// CanGiveUpCalls reports whether the session has an open invocation that GiveUpCalls would have resent to another callee.
func (cl *calleeSide) CanGiveUpCalls(canResend func(registration wamp.ID) bool) bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, inv := range cl.invocations.All() {
		if inv.resendable(canResend) {
			return true
		}
	}
	return false
}

func (i *invocation) resendable(canResend func(registration wamp.ID) bool) bool {
	return !i.notResendable && i.caller.Open() && canResend(i.registration.id)
}

// WhenResponsive calls f when the callee has answered a ping, or at once if it cannot be pinged.
func (cl *calleeSide) WhenResponsive(f func()) { cl.session.Watch().WhenResponsive(f) }

// Probe pings the callee, and runs the callback when the callee responds. It returns false if the callee cannot be pinged.
// It implements control.Callee.
func (cl *calleeSide) Probe(answered func()) bool {
	conn := cl.session.Liveness()
	if conn == nil || conn.Watch() == nil || !conn.CanPing() {
		return false
	}
	cl.WhenResponsive(func() { go answered() })
	return true
}

// ProbeHost probes the callee's host, for a REGISTER that waits for its single procedure. It implements control.Callee.
func (cl *calleeSide) ProbeHost(reachable func()) bool {
	if !cl.session.Open() {
		return true // the end of the session is the verdict
	}
	watch := cl.session.Watch()
	return watch != nil && watch.ProbeHost(reachable)
}

// NoteRival has the callee pinged, since another callee could take its place. It implements control.Callee.
func (cl *calleeSide) NoteRival() { cl.session.Watch().NoteRival() }

// Drop closes the connection of an unresponsive callee. It implements control.Callee.
func (cl *calleeSide) Drop(why string) {
	conn := cl.session.Liveness()
	if conn != nil {
		conn.Drop(why)
		return
	}
	go cl.session.Expire(why)
}

// SetLivenessDoubt sets the action to take if the session does not answer its current ping. It implements
// control.Callee.
func (cl *calleeSide) SetLivenessDoubt(d liveness.SuspicionLevel) { cl.session.Watch().SetDoubt(d) }
