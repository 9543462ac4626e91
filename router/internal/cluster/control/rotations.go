package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// savedRotationTTL is how long a procedure's round-robin position is kept after its last callee has left. So the order
// continues when all callees return from a restart or a lost connection.
const savedRotationTTL = time.Minute

// savedRotation is the round-robin position of a procedure without callees.
type savedRotation struct {
	registry.Rotation
	since time.Time
}

// saveRotation saves the round-robin position of a procedure that has lost its last callee.
func (m *Machine) saveRotation(p *registry.Procedure) {
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if p.Rotation != nil {
		m.keepRotation(procedureRef{name: p.Key}, savedRotation{*p.Rotation, m.Now})
	}
}

// restoreRotation restores the saved round-robin position of a procedure that has a callee again.
func (m *Machine) restoreRotation(p *registry.Procedure) {
	id := procedureRef{name: p.Key}
	r, ok := m.savedRotations[id]
	if !ok {
		return
	}
	m.forgetRotation(id)
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	p.Rotation = new(r.Rotation)
}

// dropExpired removes expired round-robin positions and expired election state, at most once per second.
func (m *Machine) dropExpired() {
	if m.Now.Before(m.nextRotationExpiry) {
		return
	}
	m.nextRotationExpiry = m.Now.Add(time.Second)
	m.Failover.election.DropExpired()
	m.Failover.peers = nil // this scratch slice of Failover.Peers may keep departed routers in memory
	for id, r := range m.savedRotations {
		if m.Now.Sub(r.since) > savedRotationTTL {
			m.forgetRotation(id)
		}
	}
}

// saveRotationPosition saves the round-robin position of a procedure that has no callees in this router's registry.
func (m *Machine) saveRotationPosition(id procedureRef, t registry.Turn) {
	r, ok := m.savedRotations[id]
	if !ok {
		r.since = m.Now
	}
	r.Dealt = t
	m.keepRotation(id, r)
}

func (m *Machine) keepRotation(id procedureRef, r savedRotation) {
	if _, known := m.savedRotations[id]; !known {
		m.countMemory(id.name.Realm, rotationSize+len(id.name.URI))
	}
	m.savedRotations[id] = r
}

func (m *Machine) forgetRotation(id procedureRef) {
	delete(m.savedRotations, id)
	m.countMemory(id.name.Realm, -rotationSize-len(id.name.URI))
}
