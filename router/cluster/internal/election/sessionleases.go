package election

import "github.com/wamp-operator/wamp-operator/router/wamp"

// LeasesOf reports whether a local session holds any lease, the permission to run a background job. holdsCalls is true if,
// after a failover, calls would wait for such a lease to end. That is so for every lease except that of a load-balanced
// service, whose calls need no election.
func (m *Machine) LeasesOf(session wamp.ID) (leased, holdsCalls bool) {
	s := m.sessions[session]
	if s == nil {
		return false, false
	}
	for key := range s.elections {
		holder, _ := m.LeaseOf(key)
		if holder == session {
			leased = true
			holdsCalls = holdsCalls || !m.isPool(key)
		}
	}
	return leased, holdsCalls
}
