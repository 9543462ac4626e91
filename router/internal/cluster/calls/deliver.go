package calls

import (
	"cmp"
	"errors"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// onCall delivers a call whose callee the caller's router has chosen.
func (rt *Router) onCall(from *registry.Member, f *wire.Frame) {
	call := f.Call()
	p, ok := call.Procedure.Find(rt.table)
	if !ok {
		rt.refuse(from, f, waiting.Gone)
		return
	}
	var r routing
	r.fromRequest(rt, f.Via, &call.Request, call.Key)
	r.credited = call.Credited
	why := rt.deliver(p, call.Callee, &r, from, newRemoteCaller(rt, from, r.number, r.flags))
	if why != 0 {
		rt.refuse(from, f, why)
	}
}

// deliver delivers a call that has arrived over a link to a local callee, and returns 0 or the reason for refusing the call.
// stamp identifies the callee's registration, and origin is the caller's router.
func (rt *Router) deliver(p *registry.Procedure, stamp uint64, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	e := p.Callees().FindAt(rt.self, stamp)
	if e == nil {
		return waiting.Gone
	}
	toCallee := waiting.OrderKey{Origin: origin.Hash, Procedure: uint64(p.ID), Callee: e.Stamp}
	toSession := waiting.OrderKey{Origin: origin.Hash, Callee: uint64(e.Session)}
	behindSession := rt.orderGuard.Check(toSession, r.number)
	why := cmp.Or(rt.orderGuard.Check(toCallee, r.number), behindSession)
	if why == 0 {
		why = rt.admit(p, e, r, origin, caller)
	}
	// The refusals of a registration can outlast those of its session, if their probe was lost. So they begin those again.
	if why == waiting.Busy && behindSession == 0 {
		rt.refuseLaterCalls(toSession, p.ID, r.number, why)
	}
	if why == 0 {
		rt.trackDelivered(caller, CalleeOf(e))
	} else if why.LacksCapacity() {
		rt.refuseLaterCalls(toCallee, p.ID, r.number, why)
	}
	return why
}

// trackDelivered starts tracking a call that a local callee has accepted, if the caller is on another router.
func (rt *Router) trackDelivered(caller Caller, callee Callee) {
	c, ok := caller.(*RemoteCaller)
	if ok {
		rt.invocations.add(c, callee)
		rt.scheduleOrphanCheck()
		rt.startProgress(c, callee)
	}
}

// CalleeOf returns the session of a callee that is connected here.
func CalleeOf(e *registry.Entry) Callee { return e.Handle.(Callee) }

// deliveryPool is a pool of *Delivery. Passing a Delivery to the interface Callee would otherwise cost an allocation per call.
var deliveryPool = sync.Pool{New: func() any { return new(Delivery) }}

// deliverTo delivers a call to a callee that is connected here.
func (rt *Router) deliverTo(to Callee, p *registry.Procedure, stamp uint64, r *routing, caller Caller) waiting.Reason {
	d := deliveryPool.Get().(*Delivery)
	v := p.Callees()
	// Set the fields one by one, since a composite literal would be built on the stack and then copied.
	d.Via = r.writeBatch
	d.Registration = p.ID
	d.Caller = caller
	d.Details = r.details
	d.Payload = r.payload
	d.Flags = r.flags
	d.Timeout = r.timeout
	d.Stamp = stamp
	d.Tried = r.skip.Tried
	d.Must = r.mayExceedBudget
	d.Role = r.role
	d.Reports = r.wantsLoad || v.Selection == registry.LeastBusy
	d.Watched = v.DetectsOutliers
	d.calls = rt
	d.procedure = p
	d.registeredURI = p.Key.URI
	d.key = r.skip.Key
	d.number = r.number
	d.record = r.callRecord
	d.record.state = stateDelivered
	d.converted = r.converted
	if r.holdsRotationLock {
		d.rotationLockHolder = d
	}
	if p.Key.Match != wamp.Exact {
		d.URI = r.uri
	}
	behind := r.waitFor
	if r.caller != nil && r.order != nil && r.order.paths.HasRemoteCalls() {
		behind = rt.ordering.RecordLocalCall(&r.order.paths)
		if len(v.Entries) > 1 {
			// The caller has earlier calls in flight to other routers, which may refuse them. Give this call a sequence
			// number, so that it is queued behind those calls if this callee does not take it either.
			d.number = rt.lastNumber.Add(1)
		}
	}
	var err error
	if behind == "" {
		err = to.Deliver(d)
	} else {
		err = rt.deliverInOrder(to, d, behind, r.number)
	}
	r.holdsRotationLock = d.rotationLockHolder != nil
	*d = Delivery{}
	deliveryPool.Put(d)
	if err == nil {
		return 0
	}
	lacks, ok := errors.AsType[NoRoom](err)
	if ok && r.caller != nil && !r.mayExceedBudget {
		r.memoryWaiter = lacks.Waiter
		return waiting.NoMemory
	}
	return reasonOf(err)
}

// reasonOf converts an error of Callee.Deliver to a waiting.Reason.
func reasonOf(err error) waiting.Reason {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, waiting.ErrPaused):
		return waiting.Paused
	case errors.Is(err, ErrLimit):
		return waiting.Limit
	case errors.Is(err, ErrBusy):
		return waiting.Busy
	}
	return waiting.Gone
}
