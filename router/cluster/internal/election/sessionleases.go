package election

import "github.com/wamp-operator/wamp-operator/router/wamp"

// LeasesOf reports whether a local session holds any lease. holdsCalls is true if it holds one outside of a pool, so that
// after a failover calls would wait for the lease to end. A pool's lease affects only its job.
func (m *Machine) LeasesOf(session wamp.ID) (leased, holdsCalls bool) {
	s := m.sessions[session]
	if s == nil {
		return false, false
	}
	for key := range s.seats {
		holder, _ := m.LeaseOf(key)
		if holder == session {
			leased = true
			holdsCalls = holdsCalls || !m.isPool(key)
		}
	}
	return leased, holdsCalls
}
