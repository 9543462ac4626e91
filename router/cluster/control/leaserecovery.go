package control

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A claim learns of a lease from the member that its majority shares with the majority of the lease. That fails if
// this member has restarted in between, since leases are kept in memory only. So the vote of a new member does not
// count for a claim until it has the leases of all other replicas, or until any lease that its earlier run
// acknowledged has ended. The first is the usual case, and takes milliseconds.
//
// Its vote for a holder counts at once: no other callee has got a lease while that holder kept its majority.

// leaseDuration returns how long a lease lasts at its callee. declared may be nil.
func leaseDuration(declared *registry.Failover) time.Duration {
	if declared == nil {
		return defaultLeaseDuration
	}
	return cmp.Or(declared.LeaseDuration, defaultLeaseDuration)
}

// leaseMargin returns how much longer members honor a lease.
func leaseMargin(duration time.Duration) time.Duration { return min(duration/10, maxLeaseMargin) }

// noteRecoveredLeases sets leaseTable.recovered. A member sends its leases ahead of its list.
func (m *Machine) noteRecoveredLeases() {
	replicas := m.Table.Quorum.Load()
	if m.failover.leases.recovered || replicas == 0 {
		return
	}
	heard := map[string]bool{m.Self.Replica: true}
	for _, p := range m.Peers {
		if p.Synced {
			heard[p.Replica] = true
		}
	}
	m.failover.leases.recovered = int64(len(heard)) >= replicas
}

// mayHaveForgottenLease reports whether an earlier run of this replica may have acknowledged a lease of an election
// that still lasts, and that this member does not know.
func (m *Machine) mayHaveForgottenLease(election registry.ProcedureKey) bool {
	m.noteRecoveredLeases()
	if m.failover.leases.recovered {
		return false
	}
	duration := leaseDuration(m.declaredFailover(election))
	return m.Now.Sub(m.started) < duration+leaseMargin(duration)
}

// claimKnowsLeases reports whether the claim of a callee here has learned of every lease. If this member may have
// forgotten one, the others that have voted must be a majority without it.
func (m *Machine) claimKnowsLeases(c *callee) bool {
	return m.isMajority(len(c.binding)) || !m.mayHaveForgottenLease(c.p.Key)
}
