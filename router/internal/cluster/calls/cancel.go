package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Cancel cancels a call that is queued or at another router. See cluster.Realm.Cancel.
func (rt *Router) Cancel(call uint64, i *Interruption) {
	if rt.cancelRemote(call, i) {
		return
	}
	rt.withQueuedCall(call, func(s *waitState) { s.queues.machine.Remove(&s.Call) })
	if i.Mode == Kill {
		answerError(i.Caller, i.Reason, wampext.CanceledWhileWaitingText)
	}
}

// cancelRemote cancels a call that is at another router, and returns false if it is not at one. The cancellation follows the
// call through any router that forwarded it, so that it does not overtake the call.
func (rt *Router) cancelRemote(call uint64, i *Interruption) bool {
	var c openCall
	var ok bool
	if i.Mode == Kill {
		ok = rt.open.update(call, func(found *openCall) {
			found.killed = true
			c = *found
		})
	} else {
		c, ok = rt.open.take(call)
	}
	if !ok {
		return false
	}
	if c.forwarder == nil || c.forwarder == c.currentRouter {
		wire.Send(c.currentRouter, nil, rt.cancellation(call, c.procedure, nil, i))
		return true
	}
	cancel := rt.cancellation(call, c.procedure, c.currentRouter, i)
	wire.Send(c.forwarder, nil, cancel)
	wire.Send(c.currentRouter, nil, cancel) // also tell the callee's router directly, since the forwarding router may be gone
	return true
}

// cancellation returns the frame that cancels call. at is the router to which the receiver should forward the frame. It is
// nil if the receiver has the call, or the call's location is unknown.
func (rt *Router) cancellation(call uint64, procedure wamp.ID, at *registry.Member, i *Interruption) wire.Cancel {
	cancel := wire.Cancel{
		Number:    call,
		Origin:    rt.self.Hash,
		Procedure: wire.Procedure{ID: procedure},
		Mode:      uint8(i.Mode),
		Reason:    i.Reason,
	}
	if at != nil {
		cancel.To = at.Hash
	}
	return cancel
}

// onCancel handles a cancellation from another router, and interrupts the callee if it is local. A router that chooses
// callees for other routers does not store its choices. So it forwards the cancellation to all routers that may have the
// call, unless the frame names one.
func (rt *Router) onCancel(via *backlog.Via, from *registry.Member, cancel wire.Cancel) {
	origin := rt.table.Member(cancel.Origin)
	if origin == nil {
		return
	}
	at := rt.table.Member(cancel.To)
	if at != nil && at != rt.self {
		wire.Send(at, via, cancel)
		return
	}
	interrupted := rt.interrupt(remoteCall{origin, cancel.Number}, CancelMode(cancel.Mode), cancel.Reason)
	if interrupted || from != origin || at != nil {
		return
	}
	p, ok := cancel.Procedure.Find(rt.table)
	if !ok {
		return
	}
	for _, m := range p.Callees().Members() {
		if m != rt.self && m != origin {
			wire.Send(m, via, cancel)
		}
	}
}

// interrupt interrupts the local invocation of a call from another router, and reports whether it was still open.
func (rt *Router) interrupt(call remoteCall, mode CancelMode, reason string) bool {
	inv, ok := rt.findInvocation(call)
	if !ok {
		return false
	}
	if mode != Kill { // free the call's state now, since only mode kill waits for the callee's answer
		defer inv.caller.forget()
	}
	return inv.callee.Interrupt(&Interruption{Caller: inv.caller, Mode: mode, Reason: reason})
}

// Withdraw removes a queued call that no callee has seen, and reports whether it did. See cluster.Realm.Withdraw.
func (rt *Router) Withdraw(call uint64) (withdrawn bool) {
	rt.withQueuedCall(call, func(s *waitState) {
		r := s.Request.(*routing)
		withdrawn = r.lostAttempts == 0 && len(r.skip.Tried) == 0
		if withdrawn {
			s.queues.machine.Remove(&s.Call)
		}
	})
	return withdrawn
}

// QueueDeadline returns when spec.queue ends a queued call's wait, and reports whether there is such a deadline. See
// cluster.Realm.QueueDeadline.
func (rt *Router) QueueDeadline(call uint64) (deadline time.Time, ok bool) {
	rt.withQueuedCall(call, func(s *waitState) { deadline, ok = s.Deadline() })
	return deadline, ok
}

// IsQueued reports whether call is in a queue. See cluster.Realm.Waits.
func (rt *Router) IsQueued(call uint64) (waits bool) {
	rt.withQueuedCall(call, func(*waitState) { waits = true })
	return waits
}
