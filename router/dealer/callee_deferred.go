package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The callee's session converts a large INVOCATION on its own goroutine (session/deferred.go). The invocation is open
// meanwhile, like one in the connection's buffer, and ends here if the session refuses it.

// convertSmall returns a payload in the callee's serialization, or unchanged if the session will convert it.
func (cl *calleeSide) convertSmall(via *backlog.Via, payload wamp.Payload) (wamp.Payload, error) {
	if payload.Format == cl.session.Format() || cl.session.DefersConversion(via, wamp.Dict{}, payload) {
		return payload, nil
	}
	return cl.session.Convert(payload)
}

// sendInvocation sends or defers the first INVOCATION of a call. Called with mu held.
func (cl *calleeSide) sendInvocation(via *backlog.Via, m *wamp.Message) error {
	if !cl.session.MustDefer(via, m) {
		return send(cl.session, via, *m)
	}
	done := onRefusal(m.Request, cl.invocationRefused)
	return cl.session.Defer(via, contract.Deferred{Message: *m, OldestInvocation: cl.oldestInvocation, Done: done})
}

// sendNextPiece sends or defers a further INVOCATION of a call. Called with mu held.
func (cl *calleeSide) sendNextPiece(m *wamp.Message) error {
	if !cl.session.MustDefer(nil, m) {
		return send(cl.session, nil, *m)
	}
	return cl.session.Defer(nil, contract.Deferred{Message: *m, Done: onRefusal(m.Request, cl.pieceRefused)})
}

// onRefusal returns a contract.Deferred.Done that passes refusals on. After other errors the call ends with the session.
func onRefusal(id wamp.ID, refused func(wamp.ID, error)) func(error) *wamp.Message {
	return func(err error) *wamp.Message {
		if isRefusal(err) {
			refused(id, err)
		}
		return nil
	}
}

// invocationRefused ends an invocation that the callee has never seen, and answers its caller.
func (cl *calleeSide) invocationRefused(id wamp.ID, err error) {
	cl.mu.Lock()
	inv := cl.endInvocation(id)
	inv.span.End("refused")
	cl.unlock(nil)
	if inv.caller != nil {
		cl.refuseDelivery(inv.caller, err)
		inv.copy.release()
	}
}

// pieceRefused interrupts an invocation whose callee will not get the rest, and answers its caller.
func (cl *calleeSide) pieceRefused(id wamp.ID, err error) {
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
	oldest := cl.last
	for id := range cl.invocations.All() {
		oldest = min(oldest, id)
	}
	return oldest
}
