package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// invocation is a call that was delivered to the session and has no answer yet.
type invocation struct {
	caller calls.Caller
	// registration is the registration that was called. The call counts as open there even without a concurrency limit,
	// since a limit may be set later.
	registration *registration
	progress     bool // the caller accepts progressive results
	// notResendable is true if the call would not be sent to another callee if this callee were lost; see GiveUpCalls.
	notResendable bool
	timedOut      bool // the call has timed out, but the callee has not answered yet
	// admittedAsNested is true for a call of the callee to itself that was admitted during a handover; see admitNested.
	admittedAsNested bool
	// admittedAsCallback is true for another service's call that this callee got although it is being replaced in a
	// handover, because its open calls may depend on that call.
	admittedAsCallback bool
	hasTerm            bool // the INVOCATION carried an election term
	killed             bool // the callee got INTERRUPT with mode kill
	streamed           bool // the callee has sent a progressive result
	// hasRecentProgress is true if the callee has sent a progressive result since the call ended for its caller, or since the
	// invocation's expiry timer (startAbandonTimer) last fired.
	hasRecentProgress bool
	// noLongerAwaited is true if the router no longer waits for the answer; see ForgetOldCalls.
	noLongerAwaited bool
	// calleeChosenByCaller is true if the caller chose the callee. The statistics for spec.traffic leave such calls out.
	calleeChosenByCaller bool
	sizeBitLength        uint8 // bit length of the payload's size; see sizeClass
	// bytesSinceCallerLagged is the size of the progressive results that were sent since the caller fell behind in reading
	// them; see calleeSide.throttleStream.
	bytesSinceCallerLagged int32
	// ejectionsAtDelivery is how often outlier detection had ejected and readmitted the callee when the call was delivered.
	// It is used to ignore the outcome of a call from before the latest ejection.
	ejectionsAtDelivery uint32
	// handoverPolicy is the duringHandover setting of the called URI, if the registration is a pattern. For an exact
	// registration it is always Wait, and policyOf looks up the current setting instead.
	handoverPolicy callsettings.HandoverPolicy
	// countedAsInterrupted is true if the statistics already count the call as interrupted, so its late answer must not be counted.
	countedAsInterrupted bool
	// giveUps counts the handovers that have stopped waiting for this stream. Only the deadline of the latest one applies.
	giveUps uint8
	// since is when the INVOCATION was sent.
	since backlog.Moment
	span  *tracing.Span // nil if the call is not traced
	// copy is set if the call may be rerouted to another callee, or is a progressive call.
	copy *deliveryCopy
}

// deliveryCopy is a copy of a delivered call. It is used to reroute the call if the callee declines it, or to build the
// later INVOCATIONs of a progressive call.
type deliveryCopy struct {
	// delivery has the flag calls.Progress until the last piece of a progressive call was sent to the callee.
	delivery calls.Delivery
	term     uint64 // the election term in the INVOCATION, or 0
	reroute  bool   // the call may still go to another callee
	bytes    arena
	memory   reservation
}

// awaitsPieces reports whether the callee has received a progressive call without its last piece.
func (i *invocation) awaitsPieces() bool {
	return i.copy != nil && i.copy.delivery.Flags&calls.Progress != 0
}

// dropCopy releases the copy of the call. Afterwards the call cannot be rerouted, and later messages of a progressive call
// are dropped.
func (i *invocation) dropCopy() {
	i.copy.release()
	i.copy = nil
}

// storeInvocationID stores the id of an invocation in the caller's state of the call, so that the invocation can be found
// without a search. Called with mu held.
func storeInvocationID(caller calls.Caller, id wamp.ID) {
	c := trackerOf(caller)
	if c != nil {
		c.invocation.Store(uint64(id))
		return
	}
	remote, ok := caller.(*calls.RemoteCaller)
	if ok {
		*remote.Invocation() = id
	}
}

// findInvocation returns the invocation of a call, or nil. Called with mu held.
func (cl *calleeSide) findInvocation(caller calls.Caller) (wamp.ID, *invocation) {
	id := cl.invocationID(caller)
	inv := cl.invocations.Get(id)
	if inv == nil || inv.caller != caller {
		return 0, nil
	}
	return id, inv
}

// invocationID returns the request id of the latest INVOCATION that was sent for a call, possibly to another callee.
func (cl *calleeSide) invocationID(caller calls.Caller) wamp.ID {
	c := trackerOf(caller)
	if c != nil {
		return wamp.ID(c.invocation.Load())
	}
	remote, ok := caller.(*calls.RemoteCaller)
	if ok {
		return *remote.Invocation()
	}
	return cl.searchInvocation(caller)
}

// searchInvocation scans the open invocations for caller, and returns the id or 0. It is the fallback for callers that do not
// store the id, such as those of tests.
func (cl *calleeSide) searchInvocation(caller calls.Caller) wamp.ID {
	for id, inv := range cl.invocations.All() {
		if inv.caller == caller {
			return id
		}
	}
	return 0
}
