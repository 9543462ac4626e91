package election

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An instance that is about to stop announces that before it unregisters. Its router then replaces it in a planned handover,
// in which it still serves. Once it is a standby it is marked as drained, so that no router chooses it again.

// gracefulShutdown tracks the handovers of a session that has announced that it is about to stop.
type gracefulShutdown struct {
	// elections holds the services and procedures that the stopping session has yet to hand over. When it is empty, done is
	// called and set to nil.
	elections map[Key]struct{}
	done      func()
}

// Leave is called when the local session id announces that it will stop. It starts a handover of each service and procedure
// for which the session is active and has a successor. When they are over, done is added to Out.Callbacks. Leave returns
// false, and does nothing, if an earlier Leave of the session is still in progress.
func (m *Machine) Leave(id wamp.ID, done func()) bool {
	s := m.session(id)
	if s.shutdown != nil && s.shutdown.done != nil {
		return false
	}
	m.StopJobs(id)
	s.shutdown = &gracefulShutdown{done: done}
	for _, key := range sortedKeys(s.elections) {
		m.wakeSession(key, id)
		if m.elections[key].candidates[id].phase.isElected() {
			add(&s.shutdown.elections, key)
		}
	}
	m.noteHandedOver(Key{}, id)
	return true
}

func (m *Machine) isLeaving(id wamp.ID) bool {
	s := m.sessions[id]
	return s != nil && s.shutdown != nil
}

// shouldHandOverForShutdown reports whether the instance c should give way to a standby because it has announced that it will stop. It
// is false with the policy single, where a standby can register the procedures only after c has unregistered them.
func (m *Machine) shouldHandOverForShutdown(c *candidate) bool {
	return m.isLeaving(c.entry.Session) && c.declared != nil && m.table.Declaration(c.key).Invoke != registry.Single
}

// isLeavingStandby reports whether the standby c must not become active, because it has announced that it will stop. An
// instance with state does not load in any session that is about to end.
func (m *Machine) isLeavingStandby(c *candidate) bool {
	leaves := m.shouldHandOverForShutdown(c) || (m.keeperOf(c) != nil && m.session(c.entry.Session).jobsMustStop)
	return leaves && !c.phase.isElected() && c.next.Service == "" && !c.list.Open() && c.list.Held
}

// noteHandedOver records that the stopping session id need no longer wait for the handover of key, which is over or has no
// successor. If no handover remains, it queues the callback that was passed to Leave.
func (m *Machine) noteHandedOver(key Key, id wamp.ID) {
	if !m.isLeaving(id) {
		return
	}
	d := m.sessions[id].shutdown
	delete(d.elections, key)
	if len(d.elections) == 0 && d.done != nil {
		m.Out.Callbacks = append(m.Out.Callbacks, d.done)
		d.done = nil
	}
}
