package control

// While a router has no majority, the others can give its single procedures to other callees, and it drops the lists of routers
// that still serve. It can regain a majority before it reaches all of those again. A successor is only in the list of its own
// router, so the lists of some majority prove nothing. The router is therefore rejoining until it has exchanged lists with every
// router that its peers reach. Meanwhile, calls of single, first and last wait, unless a majority has elected their callee.

// noteNewLink is called for the first message on a link. A router that the others have replaced can regain a majority only
// through a new link. Its older links may be dead, and still look intact after a pause, so each of them must answer a probe.
func (m *Machine) noteNewLink() {
	if m.Table.MayServeUnelected(m.Now) {
		return
	}
	m.rejoining = true
	m.lastProbe++
	m.rejoinProbe = m.lastProbe
	m.Broadcast(&probe{Probe: m.rejoinProbe})
}

// publishMissingLists sets Table.LacksListAfterSplit, and ends the rejoining once no list is missing.
func (m *Machine) publishMissingLists() {
	rejoining := m.Table.Quorum.Load() != 0 && (m.rejoining || !m.hearsMajority())
	lacks := rejoining && m.peersReachUnlistedMember()
	m.rejoining = lacks || rejoining && !m.hasMajority(m.hasExchangedLists)
	m.Table.LacksListAfterSplit.Store(lacks)
}

// peersReachUnlistedMember reports whether a linked router has a link to a router with which this one has not exchanged lists.
func (m *Machine) peersReachUnlistedMember() bool {
	for _, q := range m.Peers {
		for id := range q.Reaches {
			p := m.Peer(id)
			if id != m.Self.ID && (p == nil || !m.hasExchangedLists(p)) {
				return true
			}
		}
	}
	return false
}

// hasExchangedLists reports whether this router and p have had each other's current lists since this router began to rejoin.
// The list of this router matters too, since it may show p that one of its callees must stop serving.
func (m *Machine) hasExchangedLists(p *Peer) bool {
	return p.Synced && p.answeredProbe >= m.rejoinProbe && !p.lastAck.Before(p.upSince)
}
