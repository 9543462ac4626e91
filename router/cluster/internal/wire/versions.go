package wire

// Two routers use the highest version of the link protocol that both support. A router without a common version
// is refused, by gossip and on links, and both sides log that. membership/versions.go explains how gossip announces
// the versions, and how to raise the oldest one.
const (
	// Protocol is the version of this release, on links and in what routers add to gossip.
	Protocol = 7
	// OldestProtocol is the oldest version that this release supports.
	OldestProtocol = 5

	// ProtocolPositions is the first version with Deal.Position.
	ProtocolPositions = 6
	// ProtocolListed is the first version with Deal.Listed.
	ProtocolListed = 6
	// ProtocolWindows is the first version with Event.Header, Delivered and Fragment.
	ProtocolWindows = 6
)
