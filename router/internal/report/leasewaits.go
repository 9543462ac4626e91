package report

import (
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// compareLeaseWait returns a history entry if the calls of a service or procedure have begun to wait for the lease of the
// previous instance. When the wait is over, it adds the time to that entry.
func (r *Recorder) compareLeaseWait(subject view.Subject, state *subjectState, at time.Time) []incidents.Change {
	lessee := r.reporter.awaitedLessee(keyOf(subject))
	switch {
	case lessee != 0 && state.leaseWait == nil:
		state.leaseWait = &incidents.Change{At: at, Kind: incidents.LeaseAwaited, Subject: subject, ID: strconv.FormatUint(uint64(lessee), 10)}
		return []incidents.Change{*state.leaseWait}
	case lessee == 0 && state.leaseWait != nil:
		state.leaseWait.Until = at
		r.mu.Lock()
		r.log.UpdateProblem(*state.leaseWait)
		r.mu.Unlock()
		state.leaseWait = nil
		state.lastDisruption = at // the calls that have waited end now
	}
	return nil
}

// awaitedLessee returns the session whose lease keeps the next instance of a service or procedure from becoming active, or
// 0.
func (r *Reporter) awaitedLessee(key registry.ProcedureKey) wamp.ID {
	node := r.realms.Node
	d := node.Declaration(key)
	if d == nil || d.Failover == nil {
		return 0
	}
	lessee := node.LeaseOf(key).Session
	if lessee == 0 {
		return 0
	}
	election, _ := node.Procedure(key)
	invoke := v1alpha1.InvocationPolicy(d.Invoke.String())
	// The lease is read again after the term, because a handover may have released it in between.
	if election.Active == 0 || !view.AwaitsLease(invoke, r.leaseState(key), election.Term) {
		return 0
	}
	return lessee
}
