// Package registry holds the procedures, callees, topics and sessions of the whole cluster, as this
// replica knows them. Package control writes it. Calls, events and lookups read it without a shared
// lock. It also decides whether this replica may act as the owner of a slot.
//
// This package is not a public API. Its released names keep working.
//
// The five invocation policies (single, first, last, roundrobin and random) are in policies.go.
//
// A [CalleeList] never changes: control builds a new one and replaces it atomically. So a call chooses among the
// callees of one moment, in the order of their stamps, and replicas with the same list choose the same callee. A list
// may be outdated, so the callee's own replica checks each call again before it is delivered. What changes more
// often than a list, such as whether a [Member] can be reached, is an atomic value beside it.
//
// # Names and ids
//
// A procedure or topic is identified by its name: realm, match and URI. Anyone can find two names with the same hash,
// so the hash only selects the slot. There are three kinds of ids:
//
//   - A local id is for the tables and the dealer of one router. It is the hash, unless another name holds that
//     (names.go). Frames and control messages carry the name.
//   - A public id is for clients. It is random, new with the first callee or subscriber, and part of each record
//     (publicids.go).
//   - A given id is what one session sees: the public id, or with "ids: PerSession" that id combined with the session
//     id (session/ids.go, meta/ids.go).
package registry
