// Package load keeps a cluster under constant load, and records the outcome of every call and whether it reached the right callee.
//
// Lanes check the rotation. A lane is one roundrobin procedure with callees at several replicas and one caller with one call in flight,
// so that the order of its calls is known exactly. Hundreds of lanes share the connections of a few clients. Each callee answers with
// the number of its registration, and a judge.Rotation checks each lane while it runs. Callees also record the number of each call, to
// detect duplicate deliveries.
//
// Churn (churn.go) produces short histories of procedures of every policy, for linearizable.Check. A Standby (standby.go) measures how
// soon another callee takes over.
package load
