package election

import "maps"

// DropExpired frees two kinds of expired data: the position that a disconnected instance had among the standbys, and the
// list of procedures that a formerly active instance had registered. It only saves memory, and affects no election.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.positions, func(_ uint64, p RememberedPosition) bool { return !m.now.Before(p.until) })
		el.history.expirePreviouslyServed(m.now)
	}
}
