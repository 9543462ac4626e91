// Package founding decides when a starting replica may begin to serve. The replica joins the routers that already serve. If
// there are none, enough replicas must have started to found a cluster together. The decision depends only on the known
// state of the other replicas, and does no I/O.
//
// The aim is a single cluster, whatever DNS answers. A founding group must have more than half of the expected replicas, or
// half of them including ordinal 0. Any two such groups share a replica, and so learn of each other through its links.
// [Candidate.MayServe] implements these rules.
//
// The expected number of replicas, and a load-balanced address of the routers, are in peers.yaml, which the operator writes.
// Without that file, the number is the cluster size. Routers found a cluster when all expected routers are linked, and the
// address leads to no other router. A smaller founding group waits until no router has joined it for ten seconds.
package founding
