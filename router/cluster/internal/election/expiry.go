package election

import "maps"

// DropExpired frees the places and lost procedures that no longer count. It changes no decision.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.places, func(_ uint64, p RememberedPlace) bool { return !m.now.Before(p.until) })
		el.history.forgetEarlier(m.now)
	}
}
