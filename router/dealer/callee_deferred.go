package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The callee's session converts a large INVOCATION to its serialization on its own goroutine (session/deferred.go).
// Meanwhile the invocation counts as open, as if the message were in the connection's buffer. The functions in this file end
// the invocation if the session then cannot send it.

// convertSmall converts a payload to the callee's serialization. A large payload is returned unchanged if the session will
// convert it later, on its own goroutine.
func (cl *calleeSide) convertSmall(via *backlog.Via, payload wamp.Payload) (wamp.Payload, error) {
	if payload.Format == cl.session.Format() || cl.session.DefersConversion(via, wamp.Dict{}, payload) {
		return payload, nil
	}
	return cl.session.Convert(payload)
}

// sendInvocation sends the first INVOCATION of a call, or queues it for the session to convert and send later. Called with
// mu held.
func (cl *calleeSide) sendInvocation(via *backlog.Via, m *wamp.Message) error {
	if !cl.session.MustDefer(via, m) {
		return send(cl.session, via, *m)
	}
	done := onRefusal(m.Request, cl.onInvocationRefused)
	return cl.session.Defer(via, contract.Deferred{Message: *m, OldestInvocation: cl.oldestInvocation, Done: done})
}

// sendNextChunk sends a later INVOCATION of a progressive call, or queues it for the session to convert and send. Called
// with mu held.
func (cl *calleeSide) sendNextChunk(m *wamp.Message) error {
	if !cl.session.MustDefer(nil, m) {
		return send(cl.session, nil, *m)
	}
	return cl.session.Defer(nil, contract.Deferred{Message: *m, Done: onRefusal(m.Request, cl.onChunkRefused)})
}

// onRefusal returns the completion callback for a message that the session sends asynchronously. The callback calls the
// function refused if the client cannot accept the message, for example because of its size. It ignores other errors, since
// the call then ends with the session.
func onRefusal(id wamp.ID, refused func(wamp.ID, error)) func(error) *wamp.Message {
	return func(err error) *wamp.Message {
		if isRefusal(err) {
			refused(id, err)
		}
		return nil
	}
}

// onInvocationRefused ends a call whose INVOCATION could not be sent to the callee, and answers its caller with an error.
func (cl *calleeSide) onInvocationRefused(id wamp.ID, err error) {
	cl.mu.Lock()
	inv := cl.endInvocation(id)
	inv.span.End("refused")
	cl.unlock(nil)
	if inv.caller != nil {
		cl.refuseDelivery(inv.caller, err)
		inv.copy.release()
	}
}

// onChunkRefused handles a later message of a progressive call that could not be sent to the callee. It interrupts the
// invocation, and answers the caller with an error.
func (cl *calleeSide) onChunkRefused(id wamp.ID, err error) {
	cl.mu.Lock()
	inv := cl.invocations.Get(id)
	if inv == nil {
		cl.mu.Unlock()
		return
	}
	caller := inv.caller
	cl.killInvocation(id, inv, wamp.ErrCanceled)
	cl.unlock(nil)
	cl.refuseDelivery(caller, fmt.Errorf("a further piece: %w", err))
}

// oldestInvocation returns an id below which no invocation is open.
func (cl *calleeSide) oldestInvocation() wamp.ID {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	oldest := cl.lastInvocationID
	for id := range cl.invocations.All() {
		oldest = min(oldest, id)
	}
	return oldest
}
