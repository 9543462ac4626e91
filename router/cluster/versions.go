package cluster

const (
	// linkProtocol is the version of the protocol between replicas, on links and in what they add
	// to gossip. linkProtocolLeast is the oldest version that this replica also supports. Two
	// replicas use the highest version that both support. A replica without a common version is
	// refused, by gossip and on links, and both sides log that.
	//
	// membership/versions.go explains how gossip announces them, and how to raise the oldest one.
	linkProtocol      = 6
	linkProtocolLeast = 5
	// protocolPositions is the first version whose frameDeal has a position.
	protocolPositions = 6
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
