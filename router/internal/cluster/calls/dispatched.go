package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// onDispatchedCall delivers a call for which another router, choosing for the whole cluster, has selected a local callee.
func (rt *Router) onDispatchedCall(f *wire.Frame) {
	turn := f.DispatchedCall()
	origin := rt.table.Member(turn.Origin)
	switch origin {
	case nil: // the caller's router is gone, and the caller with it
		rt.dropDispatchedCall(&turn)
	case rt.self:
		rt.onOwnDispatchedCall(f, &turn)
	default:
		var r routing
		r.fromRequest(rt, f.Via, &turn.Request, 0)
		why := rt.deliverDispatchedCall(&turn, &r, origin, newRemoteCaller(rt, origin, r.number, r.flags))
		if why != 0 {
			rt.refuse(origin, f, why)
		}
	}
}

// onOwnDispatchedCall delivers a local caller's call that has come back from the router that chooses the callees, because the chosen
// callee is local too.
func (rt *Router) onOwnDispatchedCall(f *wire.Frame, turn *wire.DispatchedCall) {
	c, ok := rt.open.remove(turn.Number)
	if !ok { // the call was canceled, or the links to the router that chose the callee broke
		rt.dropDispatchedCall(turn)
		return
	}
	// Until the call is delivered, a later CALL or UNREGISTER could overtake it. So package ordering must treat it as in
	// flight until then.
	defer c.sentCall.End()

	// Deliver the call as if its caller were on another router. The frame already names the earlier calls that it must wait
	// for, and this goroutine reads a link between routers, so it must not wait for memory.
	var r routing
	r.fromRequest(rt, f.Via, &turn.Request, 0)
	r.callRecord = c.callRecord
	r.caller = nil
	why := rt.deliverDispatchedCall(turn, &r, rt.self, c.caller)
	if why != 0 {
		rt.requeueRefused(f.Via, rt.self, &wire.Refused{Request: turn.Request, Reason: why, Callee: turn.Turn.Stamp}, &c)
	} else if c.progress != nil {
		c.progress.markAcked()
	}
}

// deliverDispatchedCall delivers a call to the local callee that the procedure's owner has chosen. The owner is the router
// that chooses callees for the whole cluster. The call is refused if this router has since accepted a newer owner. The
// result is 0, or the reason for a refusal.
func (rt *Router) deliverDispatchedCall(turn *wire.DispatchedCall, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	p, ok := turn.Procedure.Find(rt.table)
	if !ok {
		return waiting.Gone
	}
	t := turn.Turn
	if e := p.Callees().FindAt(rt.self, t.Stamp); e != nil {
		r.convertFor(p, e)
	}
	r.lockRotation(p)
	defer r.leaveRotation(p)
	if t.Epoch < p.Slot.Promised.Load() {
		return waiting.Stale
	}
	rotation := p.EnsureRotation()
	newOwner := rotation.Seen.Epoch != t.Epoch
	rotation.Seen = t
	r.wantsLoad = turn.WantsLoad
	before := rotation.Delivered
	if t.After(before) {
		rotation.Delivered = t
	}
	why := rt.deliver(p, t.Stamp, r, origin, caller)
	// The router that chose the callee normally learns the callee's number of open calls when one of them ends. Report that
	// number now if this call was refused, that router has just taken over the procedure, or the callee has no other open
	// call.
	if turn.WantsLoad && (why != 0 || newOwner || rt.isIdle(p, t.Stamp)) {
		r.lockRotation(p)
		rt.reportLoad(p, t.Stamp, nil)
	}
	if why != 0 {
		r.lockRotation(p)
		if rotation.Delivered == t {
			rotation.Delivered = before
		}
		return why
	}
	if rt.Observe != nil {
		rt.Observe(p, t, nil, true)
	}
	return 0
}
