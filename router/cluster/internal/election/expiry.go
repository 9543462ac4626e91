package election

import "maps"

// DropExpired frees two kinds of expired entries: the positions of lost instances in the order of succession, and the
// procedures of previously active instances. It changes no decision.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.positions, func(_ uint64, p RememberedPosition) bool { return !m.now.Before(p.until) })
		el.history.forgetEarlier(m.now)
	}
}
