package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Cancel implements cluster.Realm.Cancel, which has the contract.
func (x *Router) Cancel(call uint64, i *Interruption) {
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
func (x *Router) cancelAt(call uint64, i *Interruption) bool {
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
	if flaw.Is(flaw.NoRemoteCancel) {
		return true
	}
	if c.forwarder == nil || c.forwarder == c.at {
		peer.Send(c.at, x.cancelFrame(call, c.procedure, nil, i))
		return true
	}
	f := x.cancelFrame(call, c.procedure, c.at, i)
	peer.Send(c.forwarder, f)
	peer.Send(c.at, f) // the owner may be gone by now
	return true
}

// cancelFrame returns a cancellation. at is the member that has the call, or nil if that is not known.
func (x *Router) cancelFrame(call uint64, procedure wamp.ID, at *registry.Member, i *Interruption) *wire.Frame {
	f := &wire.Frame{Kind: wire.KindCancel, Call: call, Origin: x.self.Hash, Procedure: uint64(procedure), Seq: uint64(i.Mode), Text: i.Reason}
	if at != nil {
		f.Stamp = at.Hash
	}
	return f
}

// onCancel interrupts the callee if it is here. The owner of a rotation does not store which
// callees got the calls that it forwarded. So it forwards the cancellation to all replicas that may
// have the call, unless the frame names one.
func (x *Router) onCancel(from *registry.Member, f *wire.Frame) {
	origin := x.table.Member(f.Origin)
	if origin == nil {
		return
	}
	at := x.table.Member(f.CancelFor())
	if at != nil && at != x.self {
		peer.Send(at, f)
		return
	}
	if x.interrupt(remoteCall{origin, f.Call}, cancelMode(f), f.Text) || from != origin || at != nil {
		return
	}
	p, ok := x.procedureOf(f)
	if !ok {
		return
	}
	for _, m := range p.Callees().Members() {
		if m != x.self && m != origin {
			peer.Send(m, f)
		}
	}
}

// interrupt interrupts a call from another replica, and reports whether a callee here had it.
func (x *Router) interrupt(call remoteCall, mode CancelMode, reason string) bool {
	inv, ok := x.findInvocation(call)
	if !ok {
		return false
	}
	if mode != Kill { // no answer will end the call
		defer inv.caller.forget()
	}
	return inv.callee.Interrupt(&Interruption{Caller: inv.caller, Mode: mode, Reason: reason})
}

// cancelMode returns the mode of a frameCancel.
func cancelMode(f *wire.Frame) CancelMode { return CancelMode(f.Seq) }
