package calls

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routeThroughOwner lets the router that owns p, which may be this router, choose the callee for r in cluster-wide round-robin
// order.
func (rt *Router) routeThroughOwner(p *registry.Procedure, v *registry.CalleeList, r *routing) waiting.SendResult {
	if rt.table.InMinority.Load() {
		rt.refuseInMinority(r)
		return waiting.SendResult{}
	}
	q := r.queue()
	if q != nil && (q.HasBlocked() || r.wait.NeedsCredit() || !q.ReachesCallee()) {
		// The router that chooses the callee would skip those that are unreachable, or that the queue knows to be busy. If
		// that leaves none, do not send the call, since it would only come back with its payload.
		verdict := rt.choose(p, v, r, r.group(v), 0, func(*registry.Entry) waiting.Reason { return 0 })
		if verdict.Reason != 0 {
			return verdict
		}
	}
	// If this router is listed as the one that chooses p's callees, skip OwnedEpoch, which reads the clock to check that
	// this is still valid. rt.dispatch reads the clock for such a check anyway.
	if p.Slot.Owner.Load() != rt.self && rt.OwnedEpoch(p.Slot) == 0 {
		return waiting.SendResult{Reason: rt.sendToOwner(p.Slot, r)}
	}
	noteOwner(p, rt.self)
	result := rt.dispatch(p, rt.self, 0, r)
	if result.Reason != 0 && result.Reason != waiting.NoMemory && p.Callees() != v {
		return waiting.SendResult{Reason: waiting.CalleesChanged}
	}
	return result
}

// dispatch chooses the next callee for r and sends the call to it. It runs at the one router that chooses p's callees for the
// whole cluster. origin is the caller's router. call is the call's number at origin, and is used only if origin is another
// router.
func (rt *Router) dispatch(p *registry.Procedure, origin *registry.Member, call uint64, r *routing) waiting.SendResult {
	d := dispatchState{origin: origin, call: call}
	return r.chooseUnderLock(p, func() waiting.SendResult { return rt.dispatchOnce(p, r, &d) })
}

// dispatchState holds the state of one call across the attempts to choose its callee, at the router that chooses for the
// whole cluster.
type dispatchState struct {
	origin *registry.Member
	call   uint64
	// originNotified is true if the caller's router was told that the call went to another router. If that send fails and a local
	// callee gets the call, the caller's router must be told again.
	originNotified bool
}

// dispatchOnce makes one attempt to choose p's next callee, by round-robin or by load, and to send r to it. p.RotationMu must be
// held.
func (rt *Router) dispatchOnce(p *registry.Procedure, r *routing, d *dispatchState) waiting.SendResult {
	epoch := rt.table.DealingEpoch(p.Slot, rt.clock.Now())
	if epoch == 0 {
		return waiting.SendResult{Reason: waiting.NotOwner}
	}
	v := p.Callees()
	if len(v.Entries) == 0 {
		return waiting.SendResult{Reason: waiting.NoCallee}
	}
	rotation := p.EnsureRotation()
	next := rt.nextTurn(rotation, epoch)
	balance := rt.prepareLeastBusy(p, r)
	r.findKey(v)
	group := r.group(v)
	cursor := &rotation.Dealt.Stamp
	if group != registry.AllCallees {
		cursor = rotation.GroupCursor(group)
	}
	return rt.choose(p, v, r, group, *cursor, func(e *registry.Entry) waiting.Reason {
		next.Stamp = e.Stamp
		before := rotation.Dealt
		why := r.takeTurn(p, e, cursor, func() waiting.Reason {
			rotation.Dealt = next
			if e.Handle != nil {
				return rt.dispatchLocal(p, e, r, d)
			}
			return rt.dispatchRemote(p, e, r, d, next, balance)
		})
		if why == 0 && !r.interrupted {
			if rt.Observe != nil {
				rt.Observe(p, next, slices.Concat(r.skip.Tried, r.skip.Limited, r.skip.Busy), e.Handle != nil)
			}
			return 0
		}
		if r.holdsRotationLock && rotation.Dealt.Epoch == next.Epoch && rotation.Dealt.Seq == next.Seq {
			rotation.Dealt = before
		}
		return why
	})
}

// nextTurn returns the next step of a rotation that this router runs in the given epoch. The step has no callee yet.
func (rt *Router) nextTurn(rotation *registry.Rotation, epoch uint64) registry.Turn {
	if rotation.Dealt.Epoch == epoch {
		return registry.Turn{Epoch: epoch, Seq: rotation.Dealt.Seq + 1}
	}
	// Number the dispatched calls starting from the current time, so that the numbers keep growing even if the procedure
	// is removed for lack of callees and then registered again.
	return registry.Turn{Epoch: epoch, Seq: uint64(rt.clock.Now().UnixMicro())}
}

// dispatchLocal delivers r to the local callee e, which this router has just chosen. The caller may be on any router.
func (rt *Router) dispatchLocal(p *registry.Procedure, e *registry.Entry, r *routing, d *dispatchState) waiting.Reason {
	caller := r.caller
	if d.origin != rt.self {
		// Refuse the call if it would overtake an earlier one. The caller's router may have sent a queued call directly to
		// this callee, and this router may have refused that call.
		barred := rt.orderGuard.Check(waiting.OrderKey{Origin: d.origin.Hash, Procedure: uint64(p.ID), Callee: e.Stamp}, d.call)
		if barred != 0 {
			return barred
		}
		caller = newRemoteCaller(rt, d.origin, d.call, r.flags)
	}
	why := rt.admit(p, e, r, d.origin, caller)
	if why != 0 {
		return why
	}
	rt.trackDelivered(caller, CalleeOf(e))
	if d.originNotified {
		wire.Send(d.origin, nil, wire.Routed{Number: d.call, To: rt.self.Hash, Callee: e.Stamp})
	}
	return 0
}

// dispatchRemote forwards r to the callee e at another router, after this router has chosen e. balance tracks the callees' loads
// for LeastBusy, and is otherwise nil.
//
// p.RotationMu stays held while the call is queued on the link, for two reasons:
//
//   - Before another router takes over choosing p's callees, this router locks the mutex, and then asks its peers to confirm
//     that all its calls have arrived. That request must not overtake a forwarded call.
//   - Calls must arrive in the order of their sequence numbers. When the callee's router reports how many calls are open, it
//     names the last number that it has seen, and all lower numbers are taken to be included.
func (rt *Router) dispatchRemote(p *registry.Procedure, e *registry.Entry, r *routing, d *dispatchState, next registry.Turn, balance *balancer) waiting.Reason {
	if wire.FullFor(e.Member, r.frameSize()) {
		return waiting.Busy
	}
	turn := wire.DispatchedCall{Origin: d.origin.Hash, Turn: next, WantsLoad: balance != nil}
	r.toRequest(&turn.Request, p)
	turn.Number = d.call
	d.originNotified = d.origin != rt.self
	if !rt.sendDispatchedCall(d.origin, e, r, &turn) {
		return waiting.Gone
	}
	balance.countSentCall(rt, p, e, next)
	return 0
}

// sendDispatchedCall forwards a call whose callee this router has chosen to that callee's router. origin is the caller's router. It
// returns false if the call must be routed elsewhere.
func (rt *Router) sendDispatchedCall(origin *registry.Member, callee *registry.Entry, r *routing, turn *wire.DispatchedCall) bool {
	to := callee.Member
	f := wire.NewFrame()
	if origin == rt.self {
		rt.beginSend(r, &turn.Request, to, callee.Session)
		turn.Fill(f)
		return rt.endSend(r, turn.Number, to, wire.SendFrame(to, r.writeBatch, f))
	}
	// Tell the caller's router where the call goes before sending it. If the link to the callee's router then breaks, the
	// caller's router knows the destination before it hears of the break.
	wire.Send(origin, nil, wire.Routed{Number: turn.Number, To: to.Hash, Callee: turn.Turn.Stamp})
	turn.Fill(f)
	return wire.SendFrame(to, r.writeBatch, f)
}

// refuseInMinority fails r because this router is on the minority side of a network partition. In Majority mode, such a
// router refuses the calls that depend on a cluster-wide decision.
func (rt *Router) refuseInMinority(r *routing) {
	refused := rt.table.MinorityError(fmt.Sprintf("%q cannot be called", rt.procedureName(r)))
	r.caller.RefusedInMinority()
	r.fail(refused.URI, refused.Message)
}

// OwnedEpoch returns 0 unless this router is responsible for the procedures in the hash bucket s. Otherwise it returns the
// generation number of that assignment.
func (rt *Router) OwnedEpoch(s *registry.Slot) uint64 {
	if s.Active.Load() == 0 {
		return 0 // this router does not own s, so skip reading the clock
	}
	return rt.table.ActingEpoch(s, rt.clock.Now())
}

// owns reports whether this router is currently the one that makes the cluster-wide decisions for procedure.
func (rt *Router) owns(procedure wamp.ID) bool {
	return rt.OwnedEpoch(&rt.table.Slots[registry.SlotOf(procedure)]) != 0
}

// mayDispatch reports whether this router may choose the procedure's next round-robin callee for the whole cluster. Unlike
// the method owns, it stays true after this process was suspended, as long as no other router can have declared this router
// lost.
func (rt *Router) mayDispatch(procedure wamp.ID) bool {
	return rt.table.DealingEpoch(&rt.table.Slots[registry.SlotOf(procedure)], rt.clock.Now()) != 0
}

// onDispatchRequest handles a call for which another router asks this router to choose the callee. It passes the call on, or sends it
// back with a reason.
func (rt *Router) onDispatchRequest(from *registry.Member, f *wire.Frame) {
	deal := f.DispatchRequest()
	way := waiting.OrderKey{Origin: from.Hash, Procedure: uint64(deal.Procedure.ID)}
	why := rt.orderGuard.Check(way, deal.Number)
	switch {
	case why == 0:
		why = rt.dispatchForPeer(f.Via, from, &deal)
	case why == waiting.NoCallee && !deal.CalleeKnown:
		// The call is refused only so that it does not overtake an earlier refused call. The caller's router knows no
		// callee, so it would fail the call if it got the reason NoCallee. The reason Stale makes it send the call again.
		why = waiting.Stale
	}
	if why == 0 {
		return
	}
	if why != waiting.AllDeclined && (why != waiting.NoCallee || deal.CalleeKnown) {
		rt.refuseLaterCalls(way, deal.Procedure.ID, deal.Number, why)
	}
	rt.refuse(from, f, why)
}

// dispatchForPeer chooses a callee for a call from another router, and sends the call to it. It returns 0 or the reason for refusing
// the call.
func (rt *Router) dispatchForPeer(via *backlog.Via, from *registry.Member, deal *wire.DispatchRequest) waiting.Reason {
	p, ok := deal.Procedure.Find(rt.table)
	if !ok {
		// Only the router responsible for the procedure can decide that there is no callee.
		if !rt.owns(deal.Procedure.ID) {
			return waiting.NotOwner
		}
		return waiting.NoCallee
	}
	var r routing
	r.fromRequest(rt, via, &deal.Request, deal.Key)
	r.trafficPosition = deal.TrafficPosition
	return rt.dispatch(p, from, deal.Number, &r).Reason
}
