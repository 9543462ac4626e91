package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// KeepState makes the handovers of a local session wait for the load and the save of its state. It applies to all
// registrations that the session makes afterwards.
func (r *Realm) KeepState(request election.StateRequest) {
	r.node.stepInOrder(request.Session, func(m *control.Machine) { m.Failover.KeepState(request) })
}

// ReportState records that a local session has loaded or saved its state, or has failed to.
func (r *Realm) ReportState(report election.StateReport) {
	r.node.core.StepLease(report.Session, func(m *control.Machine) { m.Failover.ReportState(report) })
}

// Leave is like HandOver, for an instance that stops. Such an instance saves its state even without a successor.
func (r *Realm) Leave(session wamp.ID, done func(accepted bool)) {
	r.node.core.StepLease(session, func(m *control.Machine) {
		m.Failover.NoteStopping(session)
		m.Failover.HandOver(session, done)
	})
}

// DelaysDeparture reports whether this router must not yet tell a session to reconnect, because its state is about to be saved
// or to get a new term. If not, and commit is true, the session begins no further handover, and must be sent away.
func (n *Node) DelaysDeparture(session wamp.ID, commit bool) (delays bool) {
	n.core.StepLease(session, func(m *control.Machine) { delays = m.Failover.DelaysDeparture(session, commit) })
	return delays
}

// IsUndecided reports whether a local session may be about to become the active callee of a registration. lost is a session of
// the same instance that has ended, or 0.
func (r *Realm) IsUndecided(registration, session, lost wamp.ID) bool {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	list := p.Callees()
	own := list.FindSession(r.node.core.Self, session)
	return own != nil && list.IsUndecided(own, lost)
}
