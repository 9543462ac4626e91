package dealer

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Quiesce stops new invocations and REGISTERs before the session is closed. Open invocations and
// queued calls continue.
func (cl *calleeSide) Quiesce() {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.quiescing = true
}

// Quiescing reports whether the session accepts no further registration. It may be called from any goroutine.
func (cl *calleeSide) Quiescing() bool {
	// requestRegistration repeats such a client's REGISTER from a timer, which can fire after the session has left the cluster.
	if cl.session.ForgetsRefusedProcedures() && !cl.session.Open() {
		return true
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.quiescing
}

// GoodbyeSent fails the open invocations after the router has sent GOODBYE, since the client's answers are no longer read.
// Queued calls are returned to the cluster. It may be called from any goroutine; Leave follows.
func (cl *calleeSide) GoodbyeSent() {
	cl.mu.Lock()
	cl.quiescing = true
	lost, queued := cl.takeAllCalls()
	cl.mu.Unlock()
	cl.answerLost(lost, nil, "")
	cl.returnCalls(queued, waiting.Gone)
}

// takeAllCalls removes all invocations and queued calls. It returns the callers of the invocations, and the queued calls.
// Called with mu held.
func (cl *calleeSide) takeAllCalls() (lost []calls.Caller, queued []*queuedCall) {
	for _, inv := range cl.invocations.Ascending() { // a fixed order keeps simulations reproducible
		lost = append(lost, inv.caller)
		if inv.caller.Open() {
			inv.countForTrafficEntry(inv.age(), true)
			cl.recordDelivery(&inv, wamp.ErrCanceled)
		}
		inv.registration.addOpen(-1)
		inv.registration.usage = nil
		cl.dealer.noteInvocationEnded(inv.registration)
		cl.releaseAbandoned(&inv)
		inv.span.End(wamp.ErrCanceled)
		inv.copy.release()
	}
	for _, id := range slices.Sorted(maps.Keys(cl.registrations)) {
		queued = append(queued, cl.takeQueue(cl.registrations[id])...)
	}
	cl.invocations = collections.Ring[wamp.ID, invocation]{}
	return lost, queued
}

// answerLost sends each of the given callers an error that says that the callee's session has ended. suspect is the caller
// whose call may have crashed or disconnected the callee, or nil.
func (cl *calleeSide) answerLost(lost []calls.Caller, suspect calls.Caller, why disconnectCause) {
	for _, caller := range lost {
		answer := failure(wamp.ErrCanceled, cl.withEndCause("the callee's session ended before it answered"))
		answer.Lost = true
		if suspect != nil && caller == suspect {
			answer.Details = why.details()
		}
		caller.Answer(answer)
	}
}
