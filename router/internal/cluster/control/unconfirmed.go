package control

import "github.com/wamp-operator/wamp-operator/router/internal/registry"

// Calls avoid a router as soon as the link to it fails. That alone is no failover: the fault may be in that link, or in this
// router, which may be stopping or cut off. So a change of the active callee is reported only once the other routers have
// lost the old callee's router too, or a successor has been elected.

// isActiveChangeUnconfirmed reports whether a change of the active callee may be only apparent, for example because this
// router alone has lost its link to the old callee's router. The parameter next is the new active callee, or nil.
func (f *Failover) isActiveChangeUnconfirmed(w *activeCalleeTracker, v *registry.CalleeList, next *registry.Entry) bool {
	switch {
	case v.Open():
		return false
	case !v.Held:
		return f.m.Merging() || v.Find(func(e *registry.Entry) bool {
			ahead := next == nil || e.Stamp == w.current.Stamp || (e.Stamp < next.Stamp) != (v.Invoke == registry.Last)
			return ahead && f.lossUnconfirmed(e.Member)
		}) != nil
	case next != nil: // the new callee was elected, so the change is certain
		return false
	}
	e := v.Find(func(e *registry.Entry) bool { return e.Stamp == w.current.Stamp })
	switch {
	case e == nil:
		return false
	case !e.Member.Up.Load():
		return f.lossUnconfirmed(e.Member)
	}
	// Term 0 means that the old callee was active without being elected, so this is the procedure's first election. The
	// callees' election states arrive in any order, so the lack of an active callee may be only apparent.
	return w.current.Term == 0 && e.Standing().Phase != registry.HandedOver && f.m.Table.HasLease(f.m.Now)
}

// lossUnconfirmed reports whether this router cannot reach the given router, but the other routers have not confirmed the
// loss.
func (f *Failover) lossUnconfirmed(who *registry.Member) bool {
	if who.Up.Load() {
		return false
	}
	p := f.m.Peer(who.ID)
	return p != nil && !p.Gone && (p.Linked || f.members.CutOff || f.m.ReachedByOthers(p))
}

// reconnectingAfterPause reports whether the active callee in v may be unreachable only because this process was just paused.
func (f *Failover) reconnectingAfterPause(v *registry.CalleeList) bool {
	return f.m.Now.Sub(f.resumedAt) < goneAfterWhenIsolated && v.FindTenured(func(e *registry.Entry) bool {
		return e.Standing().Phase.Holds() && f.lossUnconfirmed(e.Member)
	}) != nil
}
