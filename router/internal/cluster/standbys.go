package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SetUnreachableFor makes calls of the given registrations skip a session while there are other callees. The session's other
// registrations count as reachable. registrations must be sorted.
func (n *Node) SetUnreachableFor(session wamp.ID, registrations []wamp.ID) {
	n.step(func(m *control.Machine) { m.Failover.SetUnreachableFor(session, registrations) })
}

// SetSilent records whether a session answers no ping. Pools skip a silent worker while another one answers.
func (n *Node) SetSilent(session wamp.ID, silent bool) {
	n.step(func(m *control.Machine) { m.Failover.SetSilent(session, silent) })
}

// calleesAndLimits returns the callees of a registration, and its failover settings, which are zero if none are declared.
func (n *Node) calleesAndLimits(registration wamp.ID) (*registry.CalleeList, registry.Failover) {
	p, ok := n.table.Procedures.Get(registration)
	if !ok {
		return registry.NoCallees, registry.Failover{}
	}
	d := n.table.Declaration(p.Key)
	if d == nil || d.Failover == nil {
		return p.Callees(), registry.Failover{}
	}
	return p.Callees(), *d.Failover
}

// StandbyReplacesFrozen reports whether the new calls of a registration go to a standby when a callee has been frozen for
// liveness.GiveWayAfter.
func (n *Node) StandbyReplacesFrozen(registration wamp.ID) bool {
	v, limits := n.calleesAndLimits(registration)
	return (v.Invoke == registry.First || v.Invoke == registry.Last) && len(v.Entries) > 1 && limits.UnresponsiveAfter == 0
}

// CanDuplicate reports whether the open calls of a registration go to a second callee when session has been frozen for
// liveness.GiveWayAfter. stamp identifies the frozen callee, and is 0 if it has unregistered.
func (n *Node) CanDuplicate(registration, session wamp.ID) (stamp uint64, ok bool) {
	v, limits := n.calleesAndLimits(registration)
	if v.Flags&registry.Idempotent == 0 || limits.UnresponsiveAfter != 0 {
		return 0, false
	}
	stamp = n.stampOf(v, session)
	skip := registry.Skip{Tried: []uint64{stamp}, Silent: n.table.Silent.Load()}
	if v.Held { // only the election replaces an elected callee
		elected := v.Holder()
		return stamp, elected != nil && elected.Session != session && !elected.Unreachable() && !skip.Silent.Has(elected)
	}
	return stamp, v.HasResponsive(&skip)
}

// EndsCallsOfLostHost reports whether the open calls of a registration end when the host of session has been unreachable for
// liveness.GiveWayAfter. They do if a reachable callee has the procedure.
func (n *Node) EndsCallsOfLostHost(registration, session wamp.ID) bool {
	v, limits := n.calleesAndLimits(registration)
	return limits.UnreachableAfter == 0 && v.HasResponsive(&registry.Skip{Tried: []uint64{n.stampOf(v, session)}})
}

// stampOf returns the stamp of a local session in v, or 0 if it is not listed.
func (n *Node) stampOf(v *registry.CalleeList, session wamp.ID) uint64 {
	own := v.FindSession(n.core.Self, session)
	if own == nil {
		return 0
	}
	return own.Stamp
}

// HasSeveralCallees reports whether more than one callee has a registration.
func (n *Node) HasSeveralCallees(registration wamp.ID) bool {
	p, ok := n.table.Procedures.Get(registration)
	return ok && len(p.Callees().Entries) > 1
}

// HoldsLease reports whether session holds the lease of a registration's procedure.
func (n *Node) HoldsLease(registration, session wamp.ID) bool {
	p, ok := n.table.Procedures.Get(registration)
	return ok && n.LeaseOf(p.Key).Session == session
}

// IsElectedWithStandby reports whether session is the elected callee of a registration with failover, and a reachable standby
// could replace it.
func (n *Node) IsElectedWithStandby(registration, session wamp.ID) bool {
	p, ok := n.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	v := p.Callees()
	elected := v.Holder()
	if !v.Held || elected == nil || elected.Session != session || !n.HasFailover(p.Key) {
		return false
	}
	return v.Find(func(e *registry.Entry) bool { return e.Session != session && e.Eligible() && !e.Unreachable() }) != nil
}
