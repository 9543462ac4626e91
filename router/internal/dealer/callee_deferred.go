package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The callee's session converts a large later message of a progressive call on its own goroutine (session/deferred.go). The
// call already belongs to this callee, so it loses no chance to go to another. The functions in this file end the call if the
// session then cannot send the message.

// convertSmallChunk converts a later payload of a progressive call to the callee's serialization. A large payload is returned
// unchanged if the session will convert it later, on its own goroutine.
func (cl *calleeSide) convertSmallChunk(payload wamp.Payload) (wamp.Payload, error) {
	if cl.session.DefersConversion(nil, wamp.Dict{}, payload) {
		return payload, nil
	}
	return cl.session.Convert(payload)
}

// sendNextChunk sends a later INVOCATION of a progressive call, or queues it for the session to convert and send. Called
// with mu held.
func (cl *calleeSide) sendNextChunk(m *wamp.Message) error {
	if !cl.session.MustDefer(nil, m) {
		return send(cl.session, nil, *m)
	}
	id := m.Request
	done := func(err error) *wamp.Message {
		if isRefusal(err) { // after any other error, the call ends with the session
			cl.onChunkRefused(id, err)
		}
		return nil
	}
	return cl.session.Defer(nil, session.Deferred{Message: *m, Done: done})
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
	cl.interruptEndedCall(id, inv, wamp.ErrCanceled)
	cl.unlock(nil)
	cl.refuseDelivery(caller, fmt.Errorf("a further piece: %w", err))
}
