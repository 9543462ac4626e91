package control

import "github.com/wamp-operator/wamp-operator/internal/rules/majority"

// Majorities are computed from the ordinal in each router's name, and from the cluster size that the router is configured
// with; see majority.Supporters. This file keeps both current. Routers learn of a new size at different moments, so each
// announces the size that it uses. A peer receives that announcement before any later vote or heartbeat. Answers to liveness
// probes use the link's other connection, so core.Core.MayAnswerLinkCheck keeps them from overtaking the announcement.

// SetNamePrefix sets the prefix before the ordinal in the replicas' names, such as "demo-" for demo-0. Ordinals start at 0.
func (m *Machine) SetNamePrefix(prefix string) {
	m.namePrefix = prefix
	m.Table.MinSize.Store(majority.MinSize(prefix, m.Self.Replica))
	for _, p := range m.Peers {
		p.MinSize.Store(majority.MinSize(prefix, p.Replica))
	}
}

// announceClusterSize sends this router's configured number of replicas to the router p, if the partitionPolicy is Majority.
func (m *Machine) announceClusterSize(p *Peer) {
	size := m.Table.Quorum.Load()
	if size != 0 {
		m.Send(p, &electionUpdate{Replicas: int(size)})
	}
}

// onClusterSize records the cluster size that p has announced. It ignores 0.
func (m *Machine) onClusterSize(p *Peer, size int) {
	if size > 0 {
		m.Failover.election.BeforeResize()
		p.Size.Store(int64(size))
	}
}

// hasMajority reports whether this router and the peers that satisfy the predicate form a majority. It is always true with
// partitionPolicy AllSides.
func (m *Machine) hasMajority(supports func(*Peer) bool) bool {
	side := m.majorityTally(supports)
	return side.IsMajority()
}

// majorityTally counts this router and the peers that satisfy the predicate, for checking whether they form a majority.
func (m *Machine) majorityTally(supports func(*Peer) bool) majority.Supporters {
	side := m.Table.Side()
	for _, p := range m.Peers {
		if supports(p) {
			side.Add(p.Voter())
		}
	}
	return side
}

// syncedWithAllRouters reports whether the registrations of every router of the cluster have arrived. It is always false with
// partitionPolicy AllSides.
func (m *Machine) syncedWithAllRouters() bool {
	counted := map[string]bool{m.Self.Replica: true}
	side := m.majorityTally(func(p *Peer) bool {
		if !p.Synced || counted[p.Replica] {
			return false
		}
		counted[p.Replica] = true
		return true
	})
	return side.IsComplete()
}
