// Package protocol has all version numbers of the link protocol.
//
// Two routers use the highest version that both support. A router without a common version is refused, by gossip and on
// links, and both sides log that. membership/versions.go explains how gossip announces the versions, and how to raise the
// oldest one.
package protocol

const (
	// Current is the version of this release, on links and in what routers add to gossip.
	Current = 8
	// Oldest is the oldest version that this release supports, that of release 0.4.0.
	Oldest = 6
)

// The first versions with a feature. When Oldest reaches one of them, it goes, with the code for routers that lack it.
const (
	// Scopes is the first version whose tenures have a scope, so that a renewal need not repeat it.
	Scopes = 7
	// Attributes is the first version whose routers hide a caller's attributes from a callee that has not asked for callers.
	Attributes = 8
	// PausedRecords is the first version whose routers pass callbacks on to a record with Standing.Paused.
	PausedRecords = 8
)
