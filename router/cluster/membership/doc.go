// Package membership finds the other routers of a cluster and reports which ones join, leave or die.
//
// This package is importable only for compatibility: its released names keep working.
//
// It runs memberlist, looks up the names of the others, and tries their addresses until they are members. That
// continues while the router serves, which is how a healed split is noticed. Routers without a common protocol
// version are refused (versions.go).
//
// Gossip only says whom to link to. Its reports can be late or wrong, so no decision about a call depends on them
// alone: package control also uses the links, and what other members report about theirs.
//
// memberlist detects a silent member in 1.2 to 1.9 s. Addresses that are not members are tried every two seconds. A
// router that restarts is a new member with a new id.
package membership
