package control

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A router that declares another router gone publishes the testaments of that router's sessions. After a pause or a network
// partition, those sessions may still be open, so their router has to learn that it was declared gone. That needs no extra
// message: if a peer had acknowledged this router's registry records, and reports their version as 0 when it reconnects, it
// has removed them meanwhile.

// disconnectionTTL is how long the disconnection of a member that does not come back is remembered.
const disconnectionTTL = 24 * time.Hour

// disconnection describes a period without a link to a member. It is kept even after the Peer is deleted.
type disconnection struct {
	RouterReconnection
	replica        string
	members        int  // live members when the link broke, including this one
	peerHadRecords bool // true if the peer had acknowledged this router's registry records
	recordsRemoved bool // true if this router has removed the member's records
}

// noteDisconnection records that the link to p broke, unless an earlier disconnection from p has not ended yet.
func (m *Machine) noteDisconnection(p *Peer) {
	if m.disconnections[p.ID] != nil {
		return
	}
	lastContact := p.upSince
	if confirmed := p.LastConfirmed.Load(); confirmed != 0 {
		lastContact = m.Now.Add(time.Duration(confirmed - registry.MonotonicNanos(m.Now)))
	}
	outage := &disconnection{Heard: lastContact, Parted: m.Now, replica: p.Replica, members: 1, peerHadRecords: p.ackedVersion > 0}
	for _, q := range m.Peers {
		if q.Live() {
			outage.members++
		}
	}
	if m.disconnections == nil {
		m.disconnections = map[member.ID]*disconnection{}
	}
	m.disconnections[p.ID] = outage
}

// noteListRemoved records that this router has declared p gone and removed its records.
func (m *Machine) noteListRemoved(p *Peer) {
	if outage := m.disconnections[p.ID]; outage != nil {
		outage.recordsRemoved = true
	}
}

// noteGreeting detects whether the reconnected router p had declared this router gone. have is the version of this router's
// registry records that p still holds; it is 0 if p has removed them. noteGreeting also forgets the disconnections of p's
// earlier processes, which cannot come back.
func (m *Machine) noteGreeting(p *Peer, have uint64) {
	maps.DeleteFunc(m.disconnections, func(id member.ID, outage *disconnection) bool { return outage.replica == p.Replica && id != p.ID })
	if outage := m.disconnections[p.ID]; outage != nil && outage.peerHadRecords && have == 0 {
		outage.DeclaredGone = true
	}
}

// endDisconnection is called when the router p acknowledges this router's registry records. It ends any disconnection from
// p, and calls OnReunion if either side had declared the other gone.
func (m *Machine) endDisconnection(p *Peer) {
	outage := m.disconnections[p.ID]
	if outage == nil {
		return
	}
	delete(m.disconnections, p.ID)
	if m.OnReunion == nil || !outage.DeclaredGone && !outage.recordsRemoved {
		return
	}
	side := 1
	for _, q := range m.Peers {
		if q.Linked && !q.upSince.After(outage.Heard) && q != p {
			side++
		}
	}
	outage.Outnumbered = 2*side <= outage.members
	m.Out.Callbacks = append(m.Out.Callbacks, func() { m.OnReunion(outage.RouterReconnection) })
}

func (m *Machine) expireDisconnections() {
	maps.DeleteFunc(m.disconnections, func(_ member.ID, outage *disconnection) bool { return m.Now.Sub(outage.Parted) > disconnectionTTL })
}
