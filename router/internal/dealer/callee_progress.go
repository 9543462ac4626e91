package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// progress forwards a progressive YIELD (WAMP advanced profile, "Progressive Call Results"). If the caller did not ask for
// progressive results, the YIELD is ignored, since a final result follows. A caller that does not read its results slows its
// callee down.
func (cl *calleeSide) progress(id wamp.ID) {
	cl.mu.Lock()
	inv := cl.invocations.Get(id)
	if inv == nil || !inv.progress {
		cl.mu.Unlock()
		return
	}
	cl.noteRequests(!inv.streamed)
	inv.notResendable = true
	inv.streamed = true
	inv.hasRecentProgress = true
	cl.recordAnswer(inv, "")
	if inv.copy != nil {
		inv.copy.reroute = false // no other callee may get the call once the caller has a partial result
	}
	caller := inv.caller
	ahead := int(inv.bytesSinceCallerLagged)
	cl.mu.Unlock()
	caller.Answer(&cl.answer)
	cl.throttleStream(id, caller, ahead, cl.answer.Payload.Size()+1)
}

// Continue delivers a later message of a progressive call to the callee. It implements calls.Callee.
func (cl *calleeSide) Continue(d *calls.Delivery) error {
	_, err := cl.deliverChunk(d)
	return err
}

// deliverChunk writes a later INVOCATION of a progressive call, or queues it if the call is still queued. found is false if
// the call is not at this callee.
func (cl *calleeSide) deliverChunk(d *calls.Delivery) (found bool, err error) {
	if !cl.session.Open() {
		return true, nil // the callee's session is closing, which also ends the call
	}
	if cl.session.FullFor(nil, d.Payload.Size()) {
		return true, calls.ErrBusy
	}
	payload, err := cl.convertSmallChunk(d.Payload)
	cl.mu.Lock()
	reg, at := cl.findQueued(d.Caller)
	if reg != nil {
		if err != nil { // fail the whole call, since a part of it cannot be converted
			w := cl.dequeue(d.Caller)
			cl.noteLoadChange(reg)
			cl.unlock(nil)
			w.memory.release()
			cl.refuseDelivery(w.delivery.Caller, fmt.Errorf("a further piece: %w", err))
			return true, nil
		}
		defer cl.mu.Unlock()
		w := reg.queue[at]
		if len(w.chunks) >= maxQueuedChunks || reg.queuedBytes+payload.Size() > maxQueuedBytes {
			return true, calls.ErrBusy
		}
		more, err := cl.reserve(d, payload.Size())
		if err != nil {
			return true, err
		}
		w.memory.bytes += more.bytes
		w.chunks = append(w.chunks, callChunk{payload.Clone(), d.Flags})
		cl.countQueued(reg, 0, payload.Size())
		return true, nil
	}
	id, inv := cl.findInvocation(d.Caller)
	if inv == nil || inv.copy == nil {
		cl.mu.Unlock()
		return inv != nil, nil // an interrupted call gets no further messages
	}
	caller := inv.caller
	if err == nil {
		err = cl.invokeNext(id, inv, payload, d.Flags)
	}
	if err != nil && isRefusal(err) { // the callee will never get the rest of the call
		cl.interruptEndedCall(id, inv, wamp.ErrCanceled)
	}
	cl.unlock(nil)
	if err != nil && isRefusal(err) {
		cl.refuseDelivery(caller, fmt.Errorf("a further piece: %w", err))
	}
	return true, nil
}

// invokeNext writes a later INVOCATION of a progressive call. It repeats the id and the details of the first INVOCATION,
// except for the detail progress. Called with mu held.
func (cl *calleeSide) invokeNext(id wamp.ID, inv *invocation, payload wamp.Payload, flags calls.CallFlags) error {
	if inv == nil || inv.copy == nil {
		return nil
	}
	d := inv.copy.delivery
	if lacksAlgorithm(payload, d.Details) {
		return &registry.Error{URI: wamp.ErrInvalidArgument, Message: "a further piece has the option enc_algo, but the first piece has not"}
	}
	d.Flags = d.Flags&^calls.Progress | flags&calls.Progress
	inv.copy.delivery.Flags = d.Flags
	details := cl.invocationDetails(&d, inv.registration)
	if inv.hasTerm {
		details = cl.withTerm(details, inv.copy.term)
	}
	return cl.sendNextChunk(&wamp.Message{
		Type: wamp.Invocation, Request: id, ID: inv.registration.clientVisibleID, Dict: details, Payload: payload,
	})
}
