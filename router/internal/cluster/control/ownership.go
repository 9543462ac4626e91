package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// ownershipCheck is the state of a router's check that the other routers have not declared it gone and taken over the
// procedures that it owns. The check begins after a long pause of the process, if no peer has confirmed a heartbeat
// meanwhile. With partitionPolicy Majority, it also begins if too few peers have confirmed one recently. During the check,
// the router routes no round-robin calls and approves no registrations. A peer whose link stayed up has not declared it
// gone, and confirms that with the next heartbeat. Only if links broke must the ownership be acquired again.
//
// There is one exception. If the router knows that its peers still keep their links to it, it keeps routing round-robin calls and
// acquiring hash slots during the check; see registry.Table.PeersKeepLinks.
type ownershipCheck struct {
	// since is when this router last began or extended the check that it still owns its procedures. probe is the number of
	// the probe message that it sent then. A peer confirms the ownership by answering that probe, or by confirming a later
	// heartbeat.
	since time.Time
	probe uint64
	// links holds the peers that were already connected when this router was last certain to own its procedures.
	links map[*Peer]*checkedLink
}

// checkedLink tracks whether a peer's link has stayed up and the peer has answered, while this router checks that it still
// owns its procedures.
type checkedLink struct {
	linkCount         uint64
	lastAnsweredProbe uint64 // the number of the last probe message that the peer has answered
}

// checkOwnership starts or extends a check that no other router has taken over the procedures that this router owns.
// certainUntil is the last time at which that was certain.
func (m *Machine) checkOwnership(certainUntil time.Time) {
	// With AllSides, any peer may have accepted another router as the owner meanwhile. With Majority, that takes so many broken
	// links that resolveOwnership gives up the claim.
	if m.Table.Quorum.Load() == 0 && !m.Table.PeersKeepLinks(m.Now) {
		m.currentSlotClaim = nil
	}
	m.slotsChanged = true
	if m.ownershipCheck == nil {
		m.ownershipCheck = &ownershipCheck{links: map[*Peer]*checkedLink{}}
		for _, p := range m.Peers {
			if p.Linked && !p.upSince.After(certainUntil) {
				m.ownershipCheck.links[p] = &checkedLink{linkCount: p.linkCount}
			}
		}
		m.Table.OwnershipUnsure.Store(true)
	}
	m.lastProbe++
	m.ownershipCheck.since, m.ownershipCheck.probe = m.Now, m.lastProbe
	m.Broadcast(&probe{Probe: m.lastProbe})
}

// resolveOwnership ends the check of whether this router still owns its procedures. It keeps them once enough peers have
// answered, and gives them up if too many links broke. With partitionPolicy AllSides all peers must answer, since any of
// them may have taken over alone. With Majority, more than half of the routers are enough, since no router can take over
// without them.
func (m *Machine) resolveOwnership() {
	if m.ownershipCheck == nil {
		return
	}
	linked, confirmed, after := 0, 0, registry.MonotonicNanos(m.ownershipCheck.since)
	linkedSide := m.Table.Side()
	confirmedSide := m.Table.Side()
	for p, w := range m.ownershipCheck.links {
		if !p.Linked || p.linkCount != w.linkCount {
			continue
		}
		linked++
		linkedSide.Add(p.Voter())
		if p.LastConfirmed.Load() > after || w.lastAnsweredProbe == m.ownershipCheck.probe {
			confirmed++
			confirmedSide.Add(p.Voter())
		}
	}
	lost, kept := linked == 0 || linked < len(m.ownershipCheck.links), confirmed == linked
	if m.Table.Quorum.Load() != 0 {
		lost, kept = !linkedSide.IsMajority(), confirmedSide.IsMajority()
	}
	switch {
	case lost:
		m.logger.Info("others may have taken over; reclaiming slots")
		m.releaseSlots()
	case kept:
		m.minoritySince = time.Time{}
		m.lastMajorityAt = m.ownershipCheck.since
		m.endOwnershipCheck()
	}
}

func (m *Machine) endOwnershipCheck() {
	m.ownershipCheck = nil
	m.Table.OwnershipUnsure.Store(false)
	m.slotsChanged = true
	m.answerQueuedRequests()
}
