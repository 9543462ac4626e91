package dealer

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The methods in this file detect and handle a callee that has stopped responding. They may be called from any goroutine.

// SilenceLimits returns how long this callee may be unresponsive: the strictest limits among its confirmed registrations.
// The argument maps registration ids to their declared limits.
func (cl *calleeSide) SilenceLimits(declared map[wamp.ID]liveness.Limits) (limits liveness.Limits) {
	cl.eachSilenceLimit(declared, func(_ wamp.ID, own liveness.Limits) { limits = limits.Min(own) })
	return limits
}

// eachSilenceLimit calls visit, with mu held, for at least those confirmed registrations that have declared limits.
func (cl *calleeSide) eachSilenceLimit(declared map[wamp.ID]liveness.Limits, visit func(registration wamp.ID, limits liveness.Limits)) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	add := func(id wamp.ID) {
		reg := cl.registrations[id]
		if reg != nil && reg.confirmed {
			visit(id, declared[reg.declarationID])
		}
	}
	figures := cl.dealer.stats.Load()
	covered := figures != nil && len(figures.servicePatterns) > 0
	if !covered && len(declared) < len(cl.registrations) { // iterate over the smaller map; either can be very large
		for id := range declared {
			add(id)
		}
		return
	}
	for id := range cl.registrations {
		add(id)
	}
}

// RegistrationsThatGiveWay returns the sorted ids of the confirmed registrations that have the limit GiveWay. The argument maps
// registration ids to their declared limits.
func (cl *calleeSide) RegistrationsThatGiveWay(declared map[wamp.ID]liveness.Limits) []wamp.ID {
	var ids []wamp.ID
	cl.eachSilenceLimit(declared, func(id wamp.ID, limits liveness.Limits) {
		if limits.GiveWay != 0 {
			ids = append(ids, id)
		}
	})
	slices.Sort(ids)
	return ids
}

// GiveUpCalls reports the open invocations of an unresponsive callee as lost, so that the callers' routers send them to
// another callee. It considers only registrations for which canResend returns true. Late answers are dropped. Calls that
// cannot be resent stay open, since the callee may still answer.
func (cl *calleeSide) GiveUpCalls(canResend func(registration wamp.ID) bool) {
	var lost []calls.Caller
	cl.mu.Lock()
	var ids []wamp.ID // collected first, because cl.invocations must not change during the iteration
	for id, inv := range cl.invocations.All() {
		if inv.resendable(canResend) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range ids {
		inv := cl.invocations.Get(id)
		c := trackerOf(inv.caller)
		if c != nil {
			c.clearCallee(cl)
		}
		lost = append(lost, inv.caller)
		cl.abandonInvocation(id, inv, wamp.ErrCanceled)
	}
	cl.unlock(nil)
	for _, caller := range lost {
		answer := failure(wamp.ErrCanceled, "the callee became unreachable before it answered")
		answer.Lost = true
		caller.Answer(answer)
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
func (cl *calleeSide) WhenResponsive(f func()) {
	conn := cl.session.Liveness()
	if conn != nil {
		conn.Watch().WhenResponsive(f)
		return
	}
	f()
}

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
func (cl *calleeSide) SetLivenessDoubt(d liveness.SuspicionLevel) {
	conn := cl.session.Liveness()
	if conn != nil {
		conn.Watch().SetDoubt(d)
	}
}
