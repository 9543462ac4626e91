package control

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// A member that declares another one gone publishes the testaments of its sessions. After a pause or a split those
// sessions may still be open, so their member has to learn of that. It needs no message: a member that had confirmed
// the list, and greets with version 0 of it, has removed the list meanwhile.

// partingLife is how long a member that does not come back is remembered.
const partingLife = 24 * time.Hour

// parting is what is known about the time without links to a member. It outlasts the Peer.
type parting struct {
	contract.Reunion
	replica string
	members int  // the number of live members at the time, this one included
	hadList bool // the member had confirmed a version of the own list
	removed bool // its list was removed here
}

// noteParting handles that the links to a member broke. The first of several such times counts.
func (m *Machine) noteParting(p *Peer) {
	if m.partings[p.ID] != nil {
		return
	}
	heard := p.upSince
	if confirmed := p.LastConfirmed.Load(); confirmed != 0 {
		heard = m.Now.Add(time.Duration(confirmed - registry.MonotonicNanos(m.Now)))
	}
	apart := &parting{Reunion: contract.Reunion{Heard: heard, Parted: m.Now}, replica: p.Replica, members: 1, hadList: p.ackedVersion > 0}
	for _, q := range m.Peers {
		if q.Live() {
			apart.members++
		}
	}
	if m.partings == nil {
		m.partings = map[member.ID]*parting{}
	}
	m.partings[p.ID] = apart
}

// noteListRemoved handles that a member was declared gone here.
func (m *Machine) noteListRemoved(p *Peer) {
	if apart := m.partings[p.ID]; apart != nil {
		apart.removed = true
	}
}

// noteGreeting handles the version of the own list that a member has on new links. Earlier runs of its replica cannot
// come back.
func (m *Machine) noteGreeting(p *Peer, have uint64) {
	maps.DeleteFunc(m.partings, func(id member.ID, apart *parting) bool { return apart.replica == p.Replica && id != p.ID })
	if apart := m.partings[p.ID]; apart != nil && apart.hadList && have == 0 {
		apart.DeclaredGone = true
	}
}

// endParting handles that a member has confirmed the own list.
func (m *Machine) endParting(p *Peer) {
	apart := m.partings[p.ID]
	if apart == nil {
		return
	}
	delete(m.partings, p.ID)
	if m.OnReunion == nil || !apart.DeclaredGone && !apart.removed {
		return
	}
	side := 1
	for _, q := range m.Peers {
		if q.Linked && !q.upSince.After(apart.Heard) && q != p {
			side++
		}
	}
	apart.Outnumbered = 2*side <= apart.members
	m.Out.Callbacks = append(m.Out.Callbacks, func() { m.OnReunion(apart.Reunion) })
}

func (m *Machine) expirePartings() {
	maps.DeleteFunc(m.partings, func(_ member.ID, apart *parting) bool { return m.Now.Sub(apart.Parted) > partingLife })
}
