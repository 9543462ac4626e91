package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Interrupt implements calls.Callee. A callee that did not announce call canceling continues with
// the call, and its answer is dropped.
func (cl *calleeSide) Interrupt(i *calls.Interruption) bool {
	cl.mu.Lock()
	reg, _ := cl.findQueued(i.Caller)
	if reg != nil {
		w := cl.dequeue(i.Caller)
		cl.noteLoadChange(reg)
		cl.unlock(nil)
		w.memory.release()
		if i.Mode == calls.Kill {
			w.delivery.Caller.Answer(failure(wamp.ErrCanceled, wampext.CanceledWhileWaitingText))
		}
		return true
	}
	id, inv := cl.findInvocation(i.Caller)
	if inv == nil {
		cl.mu.Unlock()
		return false
	}
	caller := inv.caller
	sendsInterrupt := i.Mode != calls.Skip && cl.session.Has(session.CalleeCanceling)
	cl.recordInterrupt(id, inv, i, sendsInterrupt)
	if i.Reason == wamp.ErrTimeout || inv.isSlow(inv.age()) {
		cl.recordDelivery(inv, i.Reason)
	}
	if i.Reason == wamp.ErrTimeout && !inv.timedOut {
		cl.logInvocationTimeout(inv)
		inv.countTimeoutForTrafficEntry()
	}
	switch {
	case !sendsInterrupt:
		cl.abandonInvocation(id, inv, i.Reason)
	case i.Mode == calls.KillNoWait:
		cl.interruptEndedCall(id, inv, i.Reason)
	// Send only one INTERRUPT, even if the cancellation arrives by two routes.
	case !inv.killed:
		inv.killed = true
		inv.dropCopy() // a canceled call must not be rerouted
		sendInterrupt(cl.session, id, "kill", i.Reason)
	}
	cl.unlock(nil)
	if !sendsInterrupt && i.Mode == calls.Kill {
		caller.Answer(failure(i.Reason, "the call was canceled by its caller; the callee does not support call canceling and continues"))
	}
	return true
}

// killInvocation interrupts an invocation and ends it without the callee's answer. Called with mu held.
func (cl *calleeSide) killInvocation(id wamp.ID, inv *invocation, reason string) {
	sendInterrupt(cl.session, id, "killnowait", reason)
	inv.countInterrupted(reason)
	inv.span.End(reason)
	inv.dropCopy()
	cl.endInvocation(id)
}

func sendInterrupt(s *session.Session, invocation wamp.ID, mode, reason string) {
	w := wamp.StartDict(s.Format(), nil)
	w.Str("mode", mode)
	w.Str("reason", reason)
	_ = send(s, nil, wamp.Message{Type: wamp.Interrupt, Request: invocation, Dict: w.Dict()})
}
