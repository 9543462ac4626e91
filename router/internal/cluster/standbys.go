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

// IsElectedWithStandby reports whether session is the elected callee of a registration, and a reachable standby could replace it.
func (n *Node) IsElectedWithStandby(registration, session wamp.ID) bool {
	p, ok := n.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	v := p.Callees()
	elected := v.Holder()
	if !v.Held || elected == nil || elected.Session != session {
		return false
	}
	return v.Find(func(e *registry.Entry) bool { return e.Session != session && e.Eligible() && !e.Unreachable() }) != nil
}
