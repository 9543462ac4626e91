package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Cancel interrupts a call at its callee on another replica. call is the last number that
// Caller.Sent received. No further answer is expected, except with Kill. If the call waits, or no
// callee has received it yet, it ends here. With Kill it is answered then.
func (r *Realm) Cancel(call uint64, i *Interruption) {
	x := r.node.calls
	if x.cancelAt(call, i) {
		return
	}
	x.withWaiting(call, func(s *waitState) { s.room.machine.Remove(&s.Call) })
	if i.Mode == Kill {
		answerError(i.Caller, i.Reason, "the call was canceled before a callee got it")
	}
}

// cancelAt sends the cancellation on the path of the call, through the owner that forwarded it if
// there is one, so that it does not overtake the call. It reports false if the call is not on
// another replica.
func (x *calls) cancelAt(call uint64, i *Interruption) bool {
	var c openCall
	var ok bool
	if i.Mode == Kill {
		ok = x.open.update(call, func(found *openCall) { found.killed, c = true, *found })
	} else {
		c, ok = x.open.take(call)
	}
	if !ok {
		return false
	}
	if c.forwarder == nil || c.forwarder == c.at {
		sendTo(c.at, x.cancelFrame(call, c.procedure, nil, i))
		return true
	}
	f := x.cancelFrame(call, c.procedure, c.at, i)
	sendTo(c.forwarder, f)
	sendTo(c.at, f) // the owner may be gone by now
	return true
}

// cancelFrame returns a cancellation. at is the member that has the call, or nil if that is not known.
func (x *calls) cancelFrame(call uint64, procedure wamp.ID, at *registry.Member, i *Interruption) *frame {
	f := &frame{kind: frameCancel, call: call, origin: x.self.Hash, procedure: uint64(procedure), seq: uint64(i.Mode), text: i.Reason}
	if at != nil {
		f.stamp = at.Hash
	}
	return f
}

// onCancel interrupts the callee if it is here. The owner of a rotation does not store which
// callees got the calls that it forwarded. So it forwards the cancellation to all replicas that may
// have the call, unless the frame names one.
func (x *calls) onCancel(from *registry.Member, f *frame) {
	origin := x.table.Member(f.origin)
	if origin == nil {
		return
	}
	at := x.table.Member(f.cancelFor())
	if at != nil && at != x.self {
		sendTo(at, f)
		return
	}
	if x.interrupt(remoteCall{origin, f.call}, f.cancelMode(), f.text) || from != origin || at != nil {
		return
	}
	p, ok := x.procedureOf(f)
	if !ok {
		return
	}
	for _, m := range p.Callees().Members() {
		if m != x.self && m != origin {
			sendTo(m, f)
		}
	}
}

// interrupt interrupts a call from another replica, and reports whether a callee here had it.
func (x *calls) interrupt(call remoteCall, mode CancelMode, reason string) bool {
	inv, ok := x.findInvocation(call)
	if !ok {
		return false
	}
	if mode != Kill { // no answer will end the call
		defer inv.caller.forget()
	}
	return inv.callee.Interrupt(&Interruption{Caller: inv.caller, Mode: mode, Reason: reason})
}
