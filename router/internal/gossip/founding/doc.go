// Package founding decides when a starting replica may begin to serve. The replica joins the routers that already serve. If
// there are none, enough replicas must have started to found a cluster together. The decision depends only on the known
// state of the other replicas, and does no I/O.
//
// The aim is a single cluster, whatever DNS answers. A founding group must have more than half of the expected replicas, or
// half of them including ordinal 0. Any two such groups share a replica, and so learn of each other through its links.
// [Candidate.MayServe] implements these rules, and the rules for a cluster of unknown size.
//
// The expected number of replicas, and a load-balanced address of the routers, are in peers.yaml, which the operator writes.
// Routers found a cluster as soon as all expected routers are linked. A smaller founding group waits until no router has
// joined it for ten seconds. Without that file, a router serves when it has reached every address that its host names
// resolve to, or after ten seconds. It waits a minute if it has several host names and reaches no more than half of the
// routers.
package founding
