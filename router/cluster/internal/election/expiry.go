package election

import "maps"

// DropExpired frees the expired entries for the positions of lost instances and the procedures of earlier holders. It
// changes no decision.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.positions, func(_ uint64, p RememberedPosition) bool { return !m.now.Before(p.until) })
		el.history.forgetEarlier(m.now)
	}
}
