package member

// This file defines the version numbers of the protocol between routers.
//
// Two routers use the highest version that both support. A router without a common version is refused, by gossip and on
// links, and both sides log that. gossip/versions.go explains how gossip announces the versions, and how to raise the
// oldest one.

const (
	// CurrentProtocol is the protocol version of this release, for links and for the routers' data in gossip.
	CurrentProtocol = 10
	// OldestProtocol is the oldest version that this release supports.
	OldestProtocol = 9
	// SilenceProtocol is the first version in which routers tell each other of silent callees, and probe the host of a callee,
	// or the older sessions of a client with a testament, for another router.
	SilenceProtocol = 10
	// LifelineProtocol is the first version in which routers accept lifelines; see package link.
	LifelineProtocol = 10
)
