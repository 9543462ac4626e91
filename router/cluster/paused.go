package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/handover"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// paused reports whether calls for a callee must wait: it is away, finishing its calls, or has no term.
func (x *calls) paused(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry) bool {
	if !v.Guarded || e.Member != x.self {
		return v.Paused(e)
	}
	_, ok := x.table.Admits(p, e.Stamp, x.clock.Now)
	return !ok
}

// finishing reports whether a callee is still registered and holds its procedure, but gets no new calls.
func finishing(v *registry.CalleeList, e *registry.Entry) bool {
	return !e.Left() && v.Tenure(e).Phase == standing.Finishing
}

// Admitted reports whether the callee may get the call now, and returns its term if the procedure is
// exclusive. The callee must ask under the lock with which it counts its invocations, so that none begins after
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
	if e := v.FindLocal(d.Stamp); e != nil && takesCallbacks(v, e) {
		return d.calls.table.TermOf(v, e, d.calls.clock.Now)
	}
	return 0, false
}

// passCallback sends a call to the finishing callee that it waits for, if that may have caused it.
func (l *line) passCallback(r *routing, stamp uint64) (sent bool) {
	t, at := l.ticket(stamp), r.place
	c, ok := r.caller.(handover.Caller)
	if !ok || t == nil || !takesCallbacks(l.callees, t.callee) {
		return false
	}
	if first := t.kept[at.order]; first != nil && first.Waits() && first.Order < at.Order {
		return false
	}
	rested := l.room.now.Sub(at.Since) >= time.Duration(at.returns)*lookInterval // a full callee returns it
	if rested && c.Serving() && l.send(r, t.callee).why == 0 {
		l.room.leave(r)
		return true
	}
	if t.kept == nil {
		t.kept = map[*Order]*place{}
	}
	t.kept[at.order] = at
	l.retryCallbacks(t)
	return false
}

// retryCallbacks routes the calls again after a while, since no credit comes from a finishing callee.
func (l *line) retryCallbacks(t *ticket) {
	if t.retries {
		return
	}
	t.retries = true
	l.room.x.clock.AfterFunc(lookInterval, func() {
		l.room.x.withLine(nil, l.id, func(l *line) {
			t.retries = false
			l.stale.Store(true)
		})
	})
}
