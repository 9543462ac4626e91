package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// paused reports whether calls for a callee must wait: it is away, drained, finishing its calls, or has no term.
func (x *Router) paused(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry) bool {
	if v.Drained(e) { // a router with older documents has chosen it
		return true
	}
	if !v.Guarded || e.Member != x.self {
		return v.Paused(e)
	}
	_, ok := x.table.Admits(p, e.Stamp, x.clock.Now)
	return !ok
}

// finishing reports whether a callee is still registered and holds its procedure, but gets no new calls.
func finishing(v *registry.CalleeList, e *registry.Entry) bool {
	return !e.Left() && (v.Tenure(e).Phase == standing.Finishing || e.Standing().Paused)
}

// Admitted reports whether the callee may get the call now, and returns its term if the procedure has an
// election. The callee must ask under the lock with which it counts its invocations, so that none begins after
// it was found to have finished. It takes no lock.
func (d *Delivery) Admitted() (term uint64, ok bool) {
	if d.procedure == nil || !d.procedure.Callees().Guarded {
		return 0, true
	}
	return d.calls.table.Admits(d.procedure, d.Stamp, d.calls.clock.Now)
}

// Finishing reports whether a session here is finishing its calls of a registration before a handover. term
// is as for Admitted.
func (d *Delivery) Finishing(registration, session wamp.ID) (term uint64, ok bool) {
	p, ok := d.calls.table.Procedures.Get(registration)
	if !ok {
		return 0, false
	}
	v := p.Callees()
	e := v.Find(func(e *registry.Entry) bool { return e.Handle != nil && e.Session == session })
	if e == nil || !finishing(v, e) {
		return 0, false
	}
	return d.calls.table.TermOf(v, e, d.calls.clock.Now)
}

func takesCallbacks(v *registry.CalleeList, e *registry.Entry) bool {
	return finishing(v, e) && v.Tenure(e).Callbacks
}

// AdmittedAsCallback is Admitted for a callee that is finishing, and may need calls of other services for that.
func (d *Delivery) AdmittedAsCallback() (term uint64, ok bool) {
	v := d.procedure.Callees()
	e := v.FindLocal(d.Stamp)
	if e != nil && takesCallbacks(v, e) {
		return d.calls.table.TermOf(v, e, d.calls.clock.Now)
	}
	return 0, false
}
