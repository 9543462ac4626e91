package election

import "github.com/wamp-operator/wamp-operator/router/wamp"

// LeasesOf reports whether a session of this router has any lease, and whether it has one that calls would wait for. Those of
// pools concern only a job.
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
