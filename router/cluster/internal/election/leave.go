package election

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An instance that is about to stop announces that before it unregisters. Its router then replaces it in a planned handover,
// in which it still serves. Once it is a standby it is marked as drained, so that no router of any release chooses it again.

// announcedLeave is the state of a session that has announced its end.
type announcedLeave struct {
	// elections are those that the session has yet to hand over. done is called when there are none, and is nil afterwards.
	elections map[Key]struct{}
	done      func()
}

// Leave hands over all that a session of this router holds and that has a successor. done is called in Out.Callbacks when
// that is over. Leave reports false, and does nothing, if an earlier Leave of the session is not done.
func (m *Machine) Leave(id wamp.ID, done func()) bool {
	s := m.session(id)
	if s.departure != nil && s.departure.done != nil {
		return false
	}
	m.Retire(id)
	s.departure = &announcedLeave{done: done}
	for _, key := range sortedKeys(s.seats) {
		m.wakeSession(key, id)
		if m.elections[key].seats[id].phase.holds() {
			add(&s.departure.elections, key)
		}
	}
	m.noteHandedOver(Key{}, id)
	return true
}

func (m *Machine) isLeaving(id wamp.ID) bool {
	s := m.sessions[id]
	return s != nil && s.departure != nil
}

// yieldsToLeave reports whether a holder is replaced because its session is leaving. With the policy single, a standby can
// register the procedures only after the holder has unregistered them.
func (m *Machine) yieldsToLeave(c *candidate) bool {
	return m.isLeaving(c.entry.Session) && c.declared != nil && m.table.Declaration(c.key).Invoke != registry.Single
}

// hasStoodDown reports whether a candidate must not become the holder, because its session is leaving.
func (m *Machine) hasStoodDown(c *candidate) bool {
	return m.yieldsToLeave(c) && !c.phase.holds() && c.next.Service == "" && !c.list.Open() && c.list.Held
}

// noteHandedOver notes that a session has handed an election over, or has no successor in it.
func (m *Machine) noteHandedOver(key Key, id wamp.ID) {
	if !m.isLeaving(id) {
		return
	}
	d := m.sessions[id].departure
	delete(d.elections, key)
	if len(d.elections) == 0 && d.done != nil {
		m.Out.Callbacks = append(m.Out.Callbacks, d.done)
		d.done = nil
	}
}
