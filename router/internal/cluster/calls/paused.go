package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// awaitsMajority reports whether calls for the local callee e must wait, because it may have been replaced on the other side
// of a split. If it is known to be replaced, the caller's router may not know the successor yet. Such a callee counts as busy
// and not as paused, since that keeps each caller's order across procedures. via may be nil.
func (rt *Router) awaitsMajority(via *backlog.Via, v *registry.CalleeList, e *registry.Entry) bool {
	if e.Member != rt.self || !v.NeedsMajority || v.Exclusive {
		return false
	}
	return v.Replaced(e) || !rt.table.MayServeUnelected(rt.clock.ReadTime(via))
}

// paused reports whether calls for the callee e must wait, because it is reconnecting, is drained, is handing over, or is
// not the elected active instance. It does not count e's votes, since Delivery.Admitted does that for each call.
func (rt *Router) paused(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry) bool {
	if v.Drained(e) { // a router with an older spec.traffic may have chosen e
		return true
	}
	if !v.Guarded || e.Member != rt.self {
		return v.Paused(e)
	}
	current := p.Callees()
	return current.Guarded && !current.IsActive(e.Stamp)
}

// pausedOrUnbacked is like paused, but also true for a local elected callee whose votes are no majority now.
func (rt *Router) pausedOrUnbacked(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry) bool {
	if rt.paused(p, v, e) {
		return true
	}
	if e.Member != rt.self {
		return false
	}
	_, admitted := rt.table.Admits(p, e.Stamp, rt.now)
	return !admitted
}

// now returns the current time. Unlike Clock.Now, it reads only the monotonic clock.
func (rt *Router) now() time.Time { return rt.clock.ReadTime(nil) }

// finishing reports whether the callee e is finishing its calls before a handover: it is still registered and elected, but
// gets no new calls.
func finishing(v *registry.CalleeList, e *registry.Entry) bool {
	return !e.Left() && (v.Tenure(e).Phase == registry.Finishing || e.Standing().Paused)
}

// servesWhileFinishing reports whether the callee e is finishing, and has the state to run the calls that its open ones depend on.
func servesWhileFinishing(v *registry.CalleeList, e *registry.Entry) bool {
	return finishing(v, e) && !v.Tenure(e).WithoutState
}

// Admitted reports whether the callee may get the call now. If the procedure elects an active callee, it also returns the
// election term. The callee must call it under the mutex that guards its open invocations, so that no invocation begins
// after a handover has found the callee idle. Admitted itself takes no lock.
func (d *Delivery) Admitted() (term uint64, ok bool) {
	if d.procedure == nil || !d.procedure.Callees().Guarded {
		return 0, true
	}
	return d.calls.table.Admits(d.procedure, d.Stamp, d.calls.now)
}

// Finishing reports whether a local session is finishing its calls of registration before another instance becomes active.
// If so, it also returns the session's election term.
func (d *Delivery) Finishing(registration, session wamp.ID) (term uint64, ok bool) {
	p, ok := d.calls.table.Procedures.Get(registration)
	if !ok {
		return 0, false
	}
	v := p.Callees()
	e := v.Find(func(e *registry.Entry) bool { return e.Handle != nil && e.Session == session })
	if e == nil || !servesWhileFinishing(v, e) {
		return 0, false
	}
	return d.calls.table.TermOf(v, e, d.calls.clock.Now)
}

// AdmittedForEvents reports whether the local callee handles its last events before a handover, so that it may get this call if
// its own session has made it. It also returns the election term. It must be called under the mutex that guards the callee's
// open invocations.
func (d *Delivery) AdmittedForEvents() (term uint64, ok bool) {
	v := d.procedure.Callees()
	e := v.FindLocal(d.Stamp)
	if e != nil && servesWhileFinishing(v, e) && v.Tenure(e).FinishesEvents {
		return d.calls.table.TermOf(v, e, d.calls.clock.Now)
	}
	return 0, false
}

func takesCallbacks(v *registry.CalleeList, e *registry.Entry) bool {
	return servesWhileFinishing(v, e) && v.Tenure(e).Callbacks
}

// AdmittedAsCallback reports whether a callee in a handover may still get this call, and returns its election term. Such a
// callee accepts calls from other services, because its open calls may be waiting for them. It must be called under the
// mutex that guards the callee's open invocations.
func (d *Delivery) AdmittedAsCallback() (term uint64, ok bool) {
	v := d.procedure.Callees()
	e := v.FindLocal(d.Stamp)
	if e != nil && takesCallbacks(v, e) {
		return d.calls.table.TermOf(v, e, d.calls.clock.Now)
	}
	return 0, false
}
