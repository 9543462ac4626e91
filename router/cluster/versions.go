package cluster

const (
	// linkProtocol is the version of the protocol between replicas, on links and in what they add
	// to gossip. linkProtocolLeast is the oldest version that this replica also supports. Two
	// replicas use the highest version that both support. A replica without a common version is
	// refused, by gossip and on links, and both sides log that.
	//
	// Gossip compares the ranges of all members at once, and assumes that each uses its oldest
	// version. So every release must support the oldest version of all releases that run beside it.
	linkProtocol      = 6
	linkProtocolLeast = 3
	// protocolMarks is the first version with frameMark.
	protocolMarks = 4
	// protocolTickets is the first version with tickets, recalls and audits.
	protocolTickets = 5
)

// Mixed reports whether a linked replica has an older protocol than this one.
func (n *Node) Mixed() bool {
	for _, m := range n.table.AllMembers() {
		if m != n.self && m.Link.Load() != nil && m.Protocol.Load() < linkProtocol {
			return true
		}
	}
	return false
}
