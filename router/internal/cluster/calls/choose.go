package calls

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file decides which callee gets a call, whether the call waits or not. The rules themselves are those of
// registry.CalleeList, and there are two kinds:
//
//   - A restriction says which callees may get a call: its group of spec.traffic, its key, callees that have declined it,
//     ejection, silence. Restrictions apply to every call. choose enforces them, and the methods of waiting.Selector below expose
//     them to the queue, which requests capacity only from the permitted callees.
//   - A preference orders the callees that have capacity: round-robin, LocalFirst, LeastBusy. A call that waits because all
//     callees are busy goes to the first callee that offers capacity.
//
// None of this applies to a call that is addressed to one particular callee: see addressed.go.

// route sends a local caller's call to a callee in v, directly or through the router that chooses p's callees for the whole
// cluster.
func (rt *Router) route(p *registry.Procedure, v *registry.CalleeList, r *routing) waiting.SendResult {
	if r.isAddressed() {
		return rt.sendToAddressee(p, v, r)
	}
	if r.creditFrom != nil {
		if r.queue().AwaitsFirstCredit() {
			rt.countHeldTurn(p, v, r)
		}
		return waiting.SendResult{Reason: rt.sendToCallee(p, r.creditFrom, r)}
	}
	switch rt.chooser(p, v, r) {
	case registry.LocalRotation:
		return rt.rotateLocally(p, v, r)
	case registry.Owner:
		if r.queue() == nil || !r.wait.SharesCredit() {
			return rt.routeThroughOwner(p, v, r)
		}
	}
	// This router can choose by itself, since all routers choose from the same list by the same rule.
	return rt.choose(p, v, r, r.group(v), 0, func(e *registry.Entry) waiting.Reason { return rt.sendToCallee(p, e, r) })
}

// choose offers r to the callees of one spec.traffic group in the order of the procedure's policy, until send returns 0 or
// the call has to wait. cursor identifies the callee that got the previous round-robin call.
func (rt *Router) choose(p *registry.Procedure, v *registry.CalleeList, r *routing, group int, cursor uint64,
	send func(*registry.Entry) waiting.Reason,
) waiting.SendResult {
	candidates := v.Group(group)
	q := r.queue()
	if q != nil {
		takesAny := !r.Keyed(v) || !v.KeyWaits && q.AllBlockedAreAtLimit()
		if len(v.Entries) > 1 && takesAny && q.Saturated(&r.wait.Call) {
			return waiting.SendResult{Reason: waiting.Limit}
		}
		skipsNone := r.Keyed(v) && v.KeyWaits && q.AllBlockedAreAtLimit()
		if !skipsNone {
			for stamp, why := range q.BlockedCallees(candidates) {
				r.skipCallee(v, stamp, why)
			}
		}
	}
	for {
		e := candidates.Choose(cursor, &r.skip)
		if e == nil {
			return waiting.SendResult{Reason: r.noCalleeReason(v)}
		}
		why := rt.skipReason(p, v, e, r)
		if why == 0 {
			why = send(e)
		}
		if why == 0 {
			return waiting.SendResult{}
		}
		if why.LacksCapacity() && r.skippedKeyedCallee(v) {
			// r's routing key selects another callee, which is at its concurrency limit, and the substitute e is full too.
			// Do not wait for e alone, or later calls with the same key would overtake r at the key's usual callee.
			why = waiting.Limit
		}
		if !r.skipCallee(v, e.Stamp, why) {
			return waiting.SendResult{Reason: why, Callee: v.FindAt(e.Member, e.Stamp)}
		}
		if v.Selection == registry.ByPolicy {
			cursor = e.Stamp // continue after e, since the callees before it were already skipped
		}
	}
}

// skipReason returns why r must not be offered to the callee e, such as e being paused or known to be busy, or 0.
func (rt *Router) skipReason(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry, r *routing) waiting.Reason {
	q := r.queue()
	switch {
	case q != nil && q.BlockedReason(e.Stamp) != 0:
		return q.BlockedReason(e.Stamp)
	case rt.paused(p, v, e):
		return waiting.Paused
	case q == nil || !r.wait.NeedsCredit():
		return 0
	case v.Open() && !r.Keyed(v) && len(v.Entries) > 1:
		return waiting.Limit
	}
	// The callee's router must first reserve capacity for the call, and has not answered yet, so the real reason to wait is
	// unknown. Until it answers, Busy is the safe guess: it diverts no call with a routing key to another callee, and keeps
	// the order of calls across procedures.
	return waiting.Busy
}

// skipCallee makes the call r skip a callee that cannot accept it for the given reason. stamp identifies the callee's
// registration. It returns false instead if r must wait for that callee.
func (r *routing) skipCallee(v *registry.CalleeList, stamp uint64, why waiting.Reason) bool {
	switch {
	case why == waiting.Gone:
		r.skip.Gone = append(r.skip.Gone, stamp)
	case why == waiting.NoMemory, !v.Open(), r.Keyed(v) && (why != waiting.Limit || v.KeyWaits):
		return false
	case why == waiting.Busy:
		r.skip.Busy = append(r.skip.Busy, stamp)
	default:
		r.skip.Limited = append(r.skip.Limited, stamp)
	}
	return true
}

// skippedKeyedCallee reports whether r has skipped the callee that its key selects, because that callee is at its concurrency
// limit.
func (r *routing) skippedKeyedCallee(v *registry.CalleeList) bool {
	if !r.Keyed(v) || len(r.skip.Limited) == 0 {
		return false
	}
	own := r.SoleCallee(v)
	return own != nil && slices.Contains(r.skip.Limited, own.Stamp)
}

// noCalleeReason returns why a call has skipped every callee.
func (r *routing) noCalleeReason(v *registry.CalleeList) waiting.Reason {
	switch {
	case r.skip.Exhausted(v):
		return waiting.AllDeclined
	case len(r.skip.Busy) > 0:
		return waiting.Busy
	case len(r.skip.Limited) > 0 || r.skip.Full:
		return waiting.Limit
	}
	return waiting.Unreachable
}

// group returns the index of the group of callees, in the traffic split of spec.traffic, that gets the call.
func (r *routing) group(v *registry.CalleeList) int {
	if !v.Divided() {
		return registry.AllCallees
	}
	r.findKey(v)
	r.skip.Position = r.trafficPosition
	group := v.GroupFor(&r.skip)
	r.trafficPosition = r.skip.Position
	return group
}

// Resolve returns the procedure that would get the call now, or the called URI if none would. It implements
// waiting.Selector.
func (r *routing) Resolve() registry.ProcedureKey {
	x := r.wait.queues.x
	r.procedure = x.table.LikelyID(r.calledKey())
	r.pattern = false
	p := x.resolve(r)
	if p != nil {
		return p.Key
	}
	return r.calledKey()
}

// Class returns the properties by which a queue groups the call with similar calls. It implements waiting.Selector.
func (r *routing) Class(v *registry.CalleeList) waiting.Class {
	if r.isAddressed() {
		return waiting.Class{Addressed: true}
	}
	r.refreshSilent()
	declined := r.skip.Tried
	if !slices.IsSorted(declined) {
		// Sort the callees' IDs, or calls that the same callees declined in different orders would get separate sub-queues,
		// all of which the queue has to scan.
		declined = slices.Sorted(slices.Values(declined))
	}
	return waiting.Class{Declined: string(wire.EncodeSkippedCallees(&registry.Skip{Tried: declined})), Lost: r.lostAttempts > 0, Group: r.group(v)}
}

// Keyed reports whether the call names its callee, or has a key that selects the callee. It implements waiting.Selector.
func (r *routing) Keyed(v *registry.CalleeList) bool {
	return r.isAddressed() || v.Selection == registry.ByKey && r.skip.Key != 0
}

// KeyPrefers reports whether the call's selection key ranks callee at least as high as other. It implements
// waiting.Selector.
func (r *routing) KeyPrefers(callee, other *registry.Entry) bool {
	return !r.isAddressed() && callee.Weight(r.skip.Key) >= other.Weight(r.skip.Key)
}

// OwnerChoosesCallee reports whether one router chooses the callee of such calls for the whole cluster. It implements
// waiting.Selector.
func (r *routing) OwnerChoosesCallee(v *registry.CalleeList) bool {
	return !r.isAddressed() && r.wait.queues.x.chooser(r.queue().Procedure(), v, r) == registry.Owner
}

// SoleCallee returns the only callee that may receive the call, or nil if there are several or none. It implements
// waiting.Selector.
func (r *routing) SoleCallee(v *registry.CalleeList) *registry.Entry {
	if r.isAddressed() {
		return r.wait.queues.x.addressee(v, r)
	}
	r.findKey(v)
	if len(v.Entries) != 1 && v.Open() && !r.Keyed(v) {
		return nil
	}
	r.refreshSilent()
	skip := registry.Skip{Random: func(int) int { return 0 }, Tried: r.skip.Tried, Key: r.skip.Key, Silent: r.skip.Silent}
	candidates := v.Group(r.group(v))
	sole := candidates.Choose(0, &skip)
	// Like choose, pass over the callees that have left, although the list still has them.
	for q := r.queue(); sole != nil && q != nil && q.BlockedReason(sole.Stamp) == waiting.Gone; {
		skip.Gone = append(skip.Gone, sole.Stamp)
		next := candidates.Choose(0, &skip)
		if next == nil {
			break
		}
		sole = next
	}
	return sole
}

// IsEligible reports whether the callee e is eligible for the call. It implements waiting.Selector.
func (r *routing) IsEligible(v *registry.CalleeList, class waiting.Class, e *registry.Entry) bool {
	if r.isAddressed() {
		return e.Session == r.caller.Addressee()
	}
	if !v.InGroup(e, class.Group) || !e.Member.Up.Load() || slices.Contains(r.skip.Tried, e.Stamp) {
		return false
	}
	r.refreshSilent()
	// The answer holds for the whole class, which may mix calls with and without a key.
	return !v.Group(class.Group).PassesOver(e, &registry.Skip{Gone: r.skip.Gone, Tried: r.skip.Tried, Silent: r.skip.Silent})
}

var undeclared registry.Declaration

// declarationOf returns the settings that are declared for p, as by a WampProcedure, or empty settings if there are none.
func (rt *Router) declarationOf(p *registry.Procedure) *registry.Declaration {
	d := rt.table.Declaration(p.Key)
	if d != nil {
		return d
	}
	return &undeclared
}

// chooser returns which router chooses the callee of r. If p selects callees by key but r has no key, p's invocation policy
// decides that.
func (rt *Router) chooser(p *registry.Procedure, v *registry.CalleeList, r *routing) registry.Chooser {
	switch {
	case v.Selection != registry.ByKey || r.skip.Key != 0 || v.Invoke != registry.RoundRobin:
		return v.Chooser
	case rt.declarationOf(p).LocalRotation:
		return registry.LocalRotation
	}
	return registry.Owner
}

// rotateLocally sends r to the next callee in this router's own round-robin order. If a callee on another router later
// refuses the call, the round-robin cursor is not moved back.
func (rt *Router) rotateLocally(p *registry.Procedure, v *registry.CalleeList, r *routing) waiting.SendResult {
	return r.chooseUnderLock(p, func() waiting.SendResult {
		rotation := p.EnsureRotation()
		last := &rotation.LocalStamp
		group := r.group(v)
		if group != registry.AllCallees {
			last = rotation.GroupCursor(group)
		}
		return rt.choose(p, v, r, group, *last, func(e *registry.Entry) waiting.Reason {
			return r.takeTurn(p, e, last, func() waiting.Reason { return rt.sendToCallee(p, e, r) })
		})
	})
}

// sendToCallee sends a local caller's call to the callee e, without an intermediate router. It returns 0 or the reason why
// it could not.
func (rt *Router) sendToCallee(p *registry.Procedure, e *registry.Entry, r *routing) waiting.Reason {
	switch {
	case e.Member == rt.self:
		return rt.admit(p, e, r, rt.self, r.caller)
	case wire.FullFor(e.Member, r.frameSize()):
		return waiting.Busy
	}
	r.unlockRotation(p)
	call := wire.Call{Callee: e.Stamp, Key: r.skip.Key, Credited: r.credited}
	r.toRequest(&call.Request, p)
	rt.beginSend(r, &call.Request, e.Member, e.Session)
	f := wire.NewFrame()
	call.Fill(f)
	if !rt.endSend(r, call.Number, e.Member, wire.SendFrame(e.Member, r.writeBatch, f)) {
		return waiting.Gone
	}
	return 0
}
