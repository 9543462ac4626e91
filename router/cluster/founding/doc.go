// Package founding decides when a replica that starts may begin to serve. The replica joins an
// existing dealer. If there is none, enough replicas must have started to found one together. The
// decision depends only on what is known about the others, and does no I/O.
//
// This package is not a public API. Its released names keep working.
//
// The aim is one dealer, whatever DNS answers. A group that founds one has more than half of the expected replicas,
// or half of them including number 0. Any two such groups share a replica, and so learn of each other through its
// links. [Candidate.MayServe] has the rules, and those for a cluster whose size is not known.
//
// The expected number, and an address that leads to any router, are in peers.yaml, which the operator writes. Routers
// found a cluster when all that are expected have met, or, ten seconds after the last one was met, when such a group
// has. Without that file a router serves when it has reached every address that its names lead to, or after ten
// seconds. It waits a minute if it has several host names and reaches less than half of them.
package founding
