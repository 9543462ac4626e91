// Package gossip finds the other routers of a cluster and reports which ones join, leave or die.
//
// It runs memberlist, looks up the names of the others, and tries their addresses until they are members. That
// continues while the router serves, which is how a healed split is noticed. Routers without a common protocol
// version are refused (versions.go).
//
// Gossip carries the members with their addresses, and each member's registration list with its version. A whole list
// travels in parts, each in one of memberlist's push/pull exchanges (lists.go, transport.go). Single changes travel over the
// links. A router whose copy is older than the gossiped version asks for the whole list again.
//
// The reports of gossip can be late or wrong, so no decision about a call depends on them alone: package control also
// uses the links, and what other members report about theirs.
//
// memberlist detects a silent member in 1.2 to 1.9 s. With three or more members, it waits 5.4 s for a suspicion that no
// second member confirms. Addresses that are not members are tried every two seconds. A router that restarts is a new
// member with a new id.
package gossip
