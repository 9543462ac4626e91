// Package registry holds the procedures, callees, topics and sessions of the whole cluster, as this replica knows them.
// Package control writes it. Calls, events and lookups read it without a shared lock. It also decides whether this replica
// may act as the owner of a slot, a hash bucket of procedures. The owner accepts their registrations and runs their
// round-robin rotations.
//
// The five invocation policies (single, first, last, roundrobin and random) are in policies.go.
//
// A [CalleeList] never changes: package control builds a new list and swaps it in atomically. Its callees are sorted by
// stamp, a number that reflects the order of registration. So a call chooses from a consistent list, and replicas with the
// same list choose the same callee. A list may be outdated, so the callee's own replica checks each call again before
// delivery. State that changes more often, such as whether a [Member] is reachable, is kept in atomic values outside the
// list.
//
// # Names and ids
//
// A procedure or topic is identified by its name: realm, match and URI. Anyone can find two names with the same hash, so the
// hash only selects the bucket (slot), and identifies nothing. There are three kinds of ids:
//
//   - A local id is used in the tables and the dealer of one router. It is the name's hash, unless another name already uses
//     that id (names.go). Frames and control messages carry the name instead.
//   - A public id is shown to clients. It is random, is chosen when the first callee or subscriber arrives, and is part of
//     each record (publicids.go).
//   - A given id is the id that a particular session sees: the public id, or with "ids: PerSession" the public id combined
//     with the session id (session/ids.go, meta/ids.go).
package registry
