package wire

const (
	// Protocol is the version of the protocol between replicas, on links and in what they add
	// to gossip. linkProtocolLeast is the oldest version that this replica also supports. Two
	// replicas use the highest version that both support. A replica without a common version is
	// refused, by gossip and on links, and both sides log that.
	//
	// membership/versions.go explains how gossip announces them, and how to raise the oldest one.
	Protocol       = 6
	OldestProtocol = 5
	// ProtocolPositions is the first version whose frameDeal has a position.
	ProtocolPositions = 6
	// ProtocolWindows is the first version with marks on events, and with frameDelivered.
	ProtocolWindows = 6
)
