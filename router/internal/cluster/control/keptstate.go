package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// KeepState makes the handovers of a local session wait for the load and the save of its state.
func (f *Failover) KeepState(r election.StateRequest) {
	if _, listed := f.m.Table.Sessions.Get(r.Session); listed {
		f.election.KeepState(r)
	}
	f.m.EndStep()
}

// ReportState records that a local session has loaded or saved its state, or has failed to.
func (f *Failover) ReportState(r election.StateReport) {
	f.election.ReportState(r)
	f.m.EndStep()
}

// NoteStopping records that a local session has announced its stop, so that it saves its state even without a successor.
func (f *Failover) NoteStopping(session wamp.ID) { f.election.NoteStopping(session) }

// DelaysDeparture reports whether the router must not yet tell a local session to reconnect, because of its state. If not, and
// commit is true, the session begins no further handover.
func (f *Failover) DelaysDeparture(session wamp.ID, commit bool) bool {
	return f.election.DelaysDeparture(session, commit)
}
