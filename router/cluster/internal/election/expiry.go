package election

import "maps"

// DropExpired frees two kinds of expired entries: the take-over positions remembered for disconnected instances, and the
// procedures remembered from previously active instances. It only saves memory, and affects no election.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.positions, func(_ uint64, p RememberedPosition) bool { return !m.now.Before(p.until) })
		el.history.expirePreviouslyServed(m.now)
	}
}
