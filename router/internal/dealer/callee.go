package dealer

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeSide holds a session's state as a callee: its registrations, and the calls that were delivered to it.
type calleeSide struct {
	*connection

	// Only the goroutine that reads the connection uses these fields.
	answer      calls.Answer
	flowControl *streamFlowControl // nil until the callee's first progressive result

	// mu guards these fields.
	sessionEnded bool // the session has ended
	forcing      bool // a REGISTER with force_reregister is in progress
	quiescing    bool // new invocations and REGISTERs are no longer accepted
	// abandonedInvocations counts the open invocations whose answer is no longer wanted. It is at most maxAbandoned.
	abandonedInvocations int16
	queuedCalls          int32 // number of calls in the queues of all the session's registrations
	// handoverPause is nil unless a handover waits for this callee's long calls. A registration then accepts no calls for a
	// moment after each long call, so that the handover can find the callee idle; see AwaitGap.
	handoverPause *pauseAfterLongCall
	// lastInvocationID is the request id of the latest INVOCATION. The ids are sequential (WAMP basic profile, "IDs").
	lastInvocationID wamp.ID
	invocations      collections.Ring[wamp.ID, invocation]
	registrations    map[wamp.ID]*registration
	// byClientVisibleID maps the id that the client received in REGISTERED to the registration.
	byClientVisibleID map[wamp.ID]*registration
	// byService holds the confirmed registrations whose callee has asked for notices of activity, by the id of their service.
	// It is complete while byServiceVersion equals Realm.DeclaredVersion.
	byService        map[string]map[*registration]struct{}
	byServiceVersion uint64
	// awaitedElections is nil until an election of the callee is undecided, or the callee names a lost session.
	awaitedElections *awaitedElections
	// burst is nil unless the session waits for the answers to REGISTERs of new procedures.
	burst *registerBurst
	// uris accounts for the memory of the registered URIs. It is nil before the first REGISTER.
	uris *budget.URIs
	// queueShrunk is closed when a registration's queue shrinks. It is nil while no goroutine waits for that.
	queueShrunk chan struct{}
	afterUnlock *afterUnlock // work to do once mu is released; nil until first needed
}

// progressiveResultsFeature is the feature that a callee must announce to be asked for progressive results.
// The WAMP specification also requires call canceling, so that the callee can be interrupted.
// Widely used clients stream without it; their streams then run to the end.
const progressiveResultsFeature = session.CalleeProgressiveResults

// Deliver implements calls.Callee: it writes an INVOCATION. A call that this callee can never
// accept, because of its size, content or options, is answered with an ERROR here.
func (cl *calleeSide) Deliver(d *calls.Delivery) error {
	if !cl.session.Open() {
		return calls.ErrGone
	}
	if cl.session.FullFor(d.Via, d.Payload.Size()) {
		return calls.ErrBusy
	}
	payload, err := cl.payloadOf(d)
	if err != nil {
		cl.refuseDelivery(d.Caller, err)
		return nil
	}
	// Other calls may have filled the connection during the conversion. Together they could exceed its hard limit, at which the
	// callee is disconnected.
	if payload.Format != d.Payload.Format && cl.session.FullFor(d.Via, d.Payload.Size()) {
		return calls.ErrBusy
	}
	cl.mu.Lock()
	c := trackerOf(d.Caller)
	if c != nil {
		c.callee.Store(cl)
		if !c.deliverable() {
			cl.mu.Unlock()
			d.Caller.Answer(failure(wamp.ErrCanceled, wampext.CanceledWhileWaitingText))
			return nil
		}
	}
	err = cl.deliver(d, payload)
	if err != nil && c != nil {
		c.clearCallee(cl)
	}
	cl.mu.Unlock()
	switch {
	case err == nil, errors.Is(err, calls.ErrGone), errors.Is(err, calls.ErrBusy), errors.Is(err, calls.ErrLimit),
		errors.Is(err, waiting.ErrPaused):
		return err
	case isRefusal(err):
		cl.refuseDelivery(d.Caller, err)
		return nil
	}
	return calls.ErrGone // the connection is closed, or was dropped because the client did not read
}

// payloadOf returns the payload of d in the callee's serialization. Even a link's reader converts it here, whatever its size.
// A call in the session's send queue would delay the callee's other calls, and could not go to another callee if this one left.
func (cl *calleeSide) payloadOf(d *calls.Delivery) (wamp.Payload, error) {
	converted, ok := d.Converted(cl.session.Format())
	if ok {
		return converted, nil
	}
	return cl.session.Convert(d.Payload)
}

// Conversion returns the serialization to which Deliver would convert a payload, and the maximum size of the result. If
// Deliver would convert nothing, it returns its argument and 0. It implements calls.Callee.
func (cl *calleeSide) Conversion(from wamp.Format) (to wamp.Format, limit int) {
	to = cl.session.Format()
	if to == from || cl.session.FullFor(nil, 0) {
		return from, 0
	}
	return to, cl.session.SendLimit()
}

// deliver writes the INVOCATION for d, queues the call, or returns the reason why the callee cannot accept it. Called with
// mu held.
func (cl *calleeSide) deliver(d *calls.Delivery, payload wamp.Payload) error {
	reg := cl.registrations[d.Registration]
	if cl.sessionEnded || cl.quiescing || reg == nil {
		return calls.ErrGone
	}
	if reg.returning {
		return waiting.ErrPaused
	}
	if reg.paused || reg == cl.pausedForHandover() {
		c, ok := d.Caller.(*call)
		if !ok || c.client.connection != cl.connection {
			return waiting.ErrPaused
		}
	}
	reg.reportsLoad = d.Reports
	reg.detectsOutliers = d.Watched
	if d.Flags&calls.Progress != 0 || hasEntries(d.Details) {
		if err := cl.checkFeatures(d); err != nil {
			return err
		}
	}
	switch {
	case reg.freeCapacity() <= 0 && d.Flags&calls.Queue == 0:
		return calls.ErrLimit
	case cl.wouldOvertakeBurst(reg):
		return calls.ErrBusy
	case reg.busy() || !reg.confirmed || cl.mustAwaitTurn(reg) || d.Early:
		return cl.enqueue(reg, d)
	}
	return cl.invoke(reg, d, payload)
}

// invoke writes the INVOCATION. Called with mu held, so that ids are sent in ascending order and a
// YIELD finds its invocation.
func (cl *calleeSide) invoke(reg *registration, d *calls.Delivery, payload wamp.Payload) error {
	id := cl.lastInvocationID%wamp.MaxID + 1
	inv := invocation{caller: d.Caller, registration: reg, ejectionsAtDelivery: reg.health.Period(), sizeBitLength: sizeClass(payload.Size())}
	term, ok := d.Admitted()
	if !ok {
		term, ok = cl.admitDuringHandover(d, &inv)
		if !ok {
			return waiting.ErrPaused
		}
	}
	inv.since = d.Via.Now()
	cl.recordCallStart(&inv, d)
	if d.Flags&calls.Progress != 0 || reg.mayDecline(cl.session) {
		var err error
		inv.copy, err = cl.copyDelivery(reg, d, term)
		if err != nil {
			return err
		}
	}
	d.Accept()
	details := cl.invocationDetails(d, reg)
	if term != 0 {
		details = cl.withTerm(details, term)
		inv.hasTerm = true
	}
	if cl.dealer.tracer != nil {
		details = cl.traceInvocation(&inv, d, details)
	}
	if err := send(cl.session, d.Via, wamp.Message{
		Type: wamp.Invocation, Request: id, ID: reg.clientVisibleID, Dict: details, Payload: payload,
	}); err != nil {
		inv.span.End("refused")
		inv.copy.release()
		return err
	}
	cl.lastInvocationID = id
	reg.addOpen(1)
	reg.beginUsage(id, d.Caller)
	reg.totalInvocations++
	if d.Flags&calls.ReceiveProgress != 0 {
		inv.progress = cl.session.Has(progressiveResultsFeature)
	}
	inv.notResendable = d.Flags&(calls.Progress|calls.LastAttempt) != 0
	inv.calleeChosenByCaller = d.Flags&calls.Addressed != 0
	cl.invocations.Put(id, inv)
	storeInvocationID(d.Caller, id)
	return nil
}

// unsupportedFeatureError is the reason why a callee cannot accept the options of a call.
type unsupportedFeatureError string

func (u unsupportedFeatureError) Error() string { return string(u) }

// checkFeatures returns an error when the call needs a feature that the callee did not announce (WAMP
// advanced profile, "Progressive Call Invocations", "Payload Passthru Mode").
func (cl *calleeSide) checkFeatures(d *calls.Delivery) error {
	if d.Flags&calls.Progress != 0 && !cl.session.Has(session.CalleeProgressiveInvocations) {
		return unsupportedFeatureError("the callee did not announce progressive_call_invocations: send the call in one piece")
	}
	if !cl.session.Has(calleePPT) && isPassthru(d.Details) {
		return unsupportedFeatureError("the callee did not announce payload_passthru_mode")
	}
	return nil
}

func isRefusal(err error) bool {
	var u unsupportedFeatureError
	var refusal *registry.Error
	return errors.Is(err, transport.ErrTooLarge) || errors.Is(err, wamp.ErrUnrepresentable) || errors.As(err, &u) || errors.As(err, &refusal)
}

// refuseDelivery answers a call that could not be delivered to this callee.
func (cl *calleeSide) refuseDelivery(caller calls.Caller, err error) {
	var u unsupportedFeatureError
	var refusal *registry.Error
	answer := failure(wamp.ErrCanceled, "the callee's session ended before the call was delivered")
	switch {
	case errors.Is(err, transport.ErrTooLarge):
		answer = failure(wamp.ErrPayloadSizeExceeded, "the call exceeds the callee's maximum message size")
	case errors.Is(err, wamp.ErrUnrepresentable):
		answer = failure(wamp.ErrInvalidArgument, fmt.Sprintf(
			"the arguments cannot be encoded in %s, the callee's serialization: %v", cl.session.Format(), err))
	case errors.As(err, &u):
		answer = failure(wamp.ErrFeatureNotSupported, u.Error())
	case errors.As(err, &refusal):
		answer = failure(refusal.URI, refusal.Message)
	}
	caller.Answer(answer)
}

// WaitRoom waits while a call queue or the send buffer of the session is full. It implements calls.Callee.
func (cl *calleeSide) WaitRoom(ctx context.Context) error {
	if err := cl.waitQueue(ctx); err != nil {
		return err
	}
	return cl.session.WaitRoom(ctx)
}

// Pending calls f with the caller of each open invocation and of each queued call.
func (cl *calleeSide) Pending(f func(calls.Caller)) {
	cl.mu.Lock()
	var open []calls.Caller
	for _, inv := range cl.invocations.All() {
		if inv.caller.Open() {
			open = append(open, inv.caller)
		}
	}
	for _, reg := range cl.registrations {
		for _, w := range reg.queue {
			open = append(open, w.delivery.Caller)
		}
	}
	cl.mu.Unlock()
	for _, caller := range open {
		f(caller)
	}
}

// Registered reports whether the session has a registration.
func (cl *calleeSide) Registered() bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return len(cl.registrations) > 0
}

// hasInvocations reports whether the session has open invocations. If so, the router must keep reading its connection: the
// session's own calls may depend on its answers, for example if it calls itself.
func (cl *calleeSide) hasInvocations() bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.invocations.Len() > 0
}
