package calls

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rotateByOwner sends a call to the owner of the slot, which deals the next turn of the rotation.
func (x *Router) rotateByOwner(p *registry.Procedure, v *registry.CalleeList, r *routing) waiting.Verdict {
	if x.table.InMinority.Load() {
		x.refuseInMinority(r)
		return waiting.Verdict{}
	}
	q := r.queue()
	if q != nil && (q.HasBlocked() || r.wait.NeedsCredit() || !q.ReachesCallee()) {
		// The owner skips the callees that the queue waits for, and those that cannot be reached. If these are all, it is
		// not asked, since it would return the whole call.
		verdict := x.choose(p, v, r, r.group(v), 0, func(*registry.Entry) waiting.Reason { return 0 })
		if verdict.Reason != 0 {
			return verdict
		}
	}
	// At the owner, deal checks the epoch. That reads the clock, so it is not done twice.
	if p.Slot.Owner.Load() != x.self && x.OwnedEpoch(p.Slot) == 0 {
		return waiting.Verdict{Reason: x.sendToOwner(p.Slot, r)}
	}
	noteOwner(p, x.self)
	result := x.deal(p, x.self, 0, r)
	if result.Reason != 0 && result.Reason != waiting.NoMemory && p.Callees() != v {
		return waiting.Verdict{Reason: waiting.Changed}
	}
	return result
}

// deal sends a call to a callee, as the owner of the procedure's slot. In a rotation that is the
// next turn. origin is the caller's router, and call the number of the call there. Both are used
// only if it is another router.
func (x *Router) deal(p *registry.Procedure, origin *registry.Member, call uint64, r *routing) waiting.Verdict {
	d := dealing{origin: origin, call: call}
	return r.rotate(p, func() waiting.Verdict { return x.dealTurn(p, r, &d) })
}

// dealing is the state of one call of deal.
type dealing struct {
	origin *registry.Member
	call   uint64
	// rerouted reports that the caller's router was told of another router, to which the turn could not be sent.
	rerouted bool
}

// dealTurn is one choice of deal. RotationMu must be held.
func (x *Router) dealTurn(p *registry.Procedure, r *routing, d *dealing) waiting.Verdict {
	epoch := x.table.DealingEpoch(p.Slot, x.clock.Now())
	if epoch == 0 {
		return waiting.Verdict{Reason: waiting.NotOwner}
	}
	v := p.Callees()
	if len(v.Entries) == 0 {
		return waiting.Verdict{Reason: waiting.NoCallee}
	}
	rotation := p.EnsureRotation()
	next := registry.Turn{Epoch: epoch, Seq: rotation.Dealt.Seq + 1}
	if rotation.Dealt.Epoch != epoch {
		// Numbers start at the current time. So they continue to grow if the procedure was removed,
		// because it had no callees, and is registered again.
		next.Seq = uint64(x.clock.Now().UnixMicro())
	}
	balance := x.balance(p, r)
	r.findKey(v)
	group := r.group(v)
	cursor := &rotation.Dealt.Stamp
	if group != registry.AllCallees {
		cursor = rotation.GroupCursor(group)
	}
	return x.choose(p, v, r, group, *cursor, func(e *registry.Entry) waiting.Reason {
		next.Stamp = e.Stamp
		before := rotation.Dealt
		why := r.takeTurn(p, e, cursor, func() waiting.Reason {
			rotation.Dealt = next
			if flaw.Is(flaw.StuckRotation) {
				*cursor = 0
			}
			if e.Handle != nil {
				return x.dealHere(p, e, r, d)
			}
			return x.dealAway(p, e, r, d, next, balance)
		})
		if why == 0 && !r.interrupted {
			if x.Observe != nil {
				x.Observe(p, next, slices.Concat(r.skip.Tried, r.skip.Limited, r.skip.Busy), e.Handle != nil)
			}
			return 0
		}
		if r.holdsRotation && rotation.Dealt.Epoch == next.Epoch && rotation.Dealt.Seq == next.Seq {
			rotation.Dealt = before
		}
		return why
	})
}

// dealHere delivers a turn to a callee at the owner.
func (x *Router) dealHere(p *registry.Procedure, e *registry.Entry, r *routing, d *dealing) waiting.Reason {
	caller := r.caller
	if d.origin != x.self {
		// An earlier call may have come directly, for a credit, and been returned.
		barred := x.bars.Check(waiting.Way{Origin: d.origin.Hash, Procedure: uint64(p.ID), Callee: e.Stamp}, d.call)
		if barred != 0 {
			return barred
		}
		caller = newRemoteCaller(x, d.origin, d.call, r.flags)
	}
	why := x.admit(p, e, r, d.origin, caller)
	if why != 0 {
		return why
	}
	x.delivered(caller, calleeOf(e))
	if d.rerouted {
		peer.Send(d.origin, nil, wire.Routed{Number: d.call, To: x.self.Hash, Callee: e.Stamp})
	}
	return 0
}

// dealAway sends a turn to a callee at another router. balance may be nil.
//
// RotationMu stays held while the frame is added to the link. An owner that hands its slot over takes that lock before
// it sends its fence, which must not overtake a turn. And a reported load includes all turns up to a number.
func (x *Router) dealAway(p *registry.Procedure, e *registry.Entry, r *routing, d *dealing, next registry.Turn, balance *balancer) waiting.Reason {
	if e.Member.Full() {
		return waiting.Busy
	}
	turn := wire.Turn{Origin: d.origin.Hash, Turn: next, WantsLoad: balance != nil}
	r.toRequest(&turn.Request, p)
	turn.Number = d.call
	d.rerouted = d.origin != x.self
	if !x.sendTurn(d.origin, e.Member, r, &turn) {
		return waiting.Gone
	}
	balance.dealt(x, p, e, next)
	return 0
}

// sendTurn sends a turn to the router of its callee.
func (x *Router) sendTurn(origin, to *registry.Member, r *routing, turn *wire.Turn) bool {
	f := peer.NewFrame()
	if origin == x.self {
		x.beginSend(r, &turn.Request, to, false)
		turn.Fill(f)
		return x.endSend(r, turn.Number, to, peer.SendFrame(to, r.via, f))
	}
	x.guardAttributes(&turn.Request, to)
	// Routed must be sent before the turn. Then it arrives before the news that the link broke.
	peer.Send(origin, nil, wire.Routed{Number: turn.Number, To: to.Hash, Callee: turn.Turn.Stamp})
	turn.Fill(f)
	return peer.SendFrame(to, r.via, f)
}

// refuseInMinority answers a call that needs the owner of its procedure with an error. In Majority
// mode a router in the minority does not know the owner.
func (x *Router) refuseInMinority(r *routing) {
	refused := x.table.MinorityError(fmt.Sprintf("%q cannot be called", x.procedureName(r)))
	r.dealerCall().RefusedInMinority()
	r.fail(refused.URI, refused.Message)
}

// OwnedEpoch returns the epoch in which this router owns the slot, or 0.
func (x *Router) OwnedEpoch(s *registry.Slot) uint64 {
	if s.Active.Load() == 0 {
		return 0 // avoids reading the clock
	}
	return x.table.ActingEpoch(s, x.clock.Now())
}

// owns reports whether this router acts as the owner of a procedure.
func (x *Router) owns(procedure wamp.ID) bool {
	return x.OwnedEpoch(&x.table.Slots[registry.SlotOf(procedure)]) != 0
}

// deals reports whether this router may choose the next callee in the rotation of a procedure. Unlike owns, it stays true
// after a pause of this process, as long as no other router can have given this one up.
func (x *Router) deals(procedure wamp.ID) bool {
	return x.table.DealingEpoch(&x.table.Slots[registry.SlotOf(procedure)], x.clock.Now()) != 0
}

// onDeal chooses the callee for a call of another router, as the owner of its procedure.
func (x *Router) onDeal(from *registry.Member, f *wire.Frame) {
	deal := f.Deal()
	way := waiting.Way{Origin: from.Hash, Procedure: uint64(deal.Procedure.ID)}
	why := x.bars.Check(way, deal.Number)
	switch {
	case why == 0:
		why = x.dealFor(f.Via, from, &deal)
	case why == waiting.NoCallee && !deal.Listed:
		// A call that is not listed fails if it is returned for lack of a callee. With this reason it is sent again.
		why = waiting.Stale
	}
	if why == 0 {
		return
	}
	if why != waiting.AllDeclined && (why != waiting.NoCallee || deal.Listed) {
		x.raiseBar(way, deal.Procedure.ID, deal.Number, why)
	}
	x.refuse(from, f, why)
}

// dealFor deals a call of another router.
func (x *Router) dealFor(via *backlog.Via, from *registry.Member, deal *wire.Deal) waiting.Reason {
	p, ok := deal.Procedure.Find(x.table)
	if !ok {
		// Only the owner can decide that there is no callee.
		if !x.owns(deal.Procedure.ID) {
			return waiting.NotOwner
		}
		return waiting.NoCallee
	}
	var r routing
	r.fromRequest(x, via, &deal.Request, deal.Key)
	r.trafficPosition = deal.Position
	return x.deal(p, from, deal.Number, &r).Reason
}
