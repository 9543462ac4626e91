// Package protocol defines the version numbers of the protocol between routers.
//
// Two routers use the highest version that both support. A router without a common version is refused, by gossip and on
// links, and both sides log that. membership/versions.go explains how gossip announces the versions, and how to raise the
// oldest one.
package protocol

const (
	// Current is the protocol version of this release, for links and for the routers' data in gossip.
	Current = 8
	// Oldest is the oldest version that this release supports, that of release 0.4.0.
	Oldest = 6
)

// The first protocol version with each feature. When Oldest reaches one of these, remove the constant and the code for
// routers without the feature.
const (
	// VersionWithScopes is the first version in which an active callee's record lists its procedures (standing.Tenure.Scope), so that a
	// lease renewal need not repeat them.
	VersionWithScopes = 7
	// VersionWithAttributes is the first version whose routers hide a caller's attributes from a callee that has not asked for caller
	// disclosure.
	VersionWithAttributes = 8
	// VersionWithPausedCallbacks is the first version whose routers still deliver callbacks to a registration whose new
	// calls are held back for a handover. A callback is a call that the callee's own open calls may have caused, and may be
	// waiting for.
	VersionWithPausedCallbacks = 8
)
