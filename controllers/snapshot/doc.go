// Package snapshot decides which realms and procedures a cluster serves, compiles them into the
// documents that its routers read, and remembers what was published.
//
// This package is not a public API. Its released names keep working.
//
// What must hold: the same objects give the same snapshot, byte for byte; an object that is
// refused changes nothing for the others; and of two objects that say something about the same
// thing the older one stays, whatever order they are seen in. What stands in a Secret goes into the
// credentials and nowhere else: not into a message, a status, a log or the snapshot.
//
// [Store] knows which objects belong to the hash of a snapshot. So an object is Programmed when all ready routers serve
// it as it is now, even if other objects have changed since.
//
// # Size and releases
//
// A snapshot that is too large for one ConfigMap is cut into up to 16. The first part has the number of parts and the
// hash of the whole, and is written last, so a router never serves half a snapshot. Pods of new clusters mount all 16,
// so that a snapshot can grow without a restart.
//
// Operator and routers can be of different releases. A router that does not know a field of a WampProcedure ignores it
// and reports a warning. An unknown field of a WampRealm, a Secret or the WampCluster may forbid something, so the
// router refuses the whole snapshot, as it does for an unknown value. The operator then leaves out the realms and
// procedures that have it (unsupported.go). WampServices are written through package optional.
package snapshot
