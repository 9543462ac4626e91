// Package cluster reconciles a WampCluster: the objects that it owns, the snapshot that its
// routers serve, and its status.
//
// This package is not a public API. Its released names keep working.
//
// One pass is a list of phases over a scope. Status is computed at the end, whatever happened
// before, by one pure function a condition, and written once if it is different.
//
// What must hold: nothing here stands in a call's way; with the operator gone routers go on with
// what they have; and nothing but a change of image, listener or pod shape restarts a router.
//
// # Three rules
//
// The operator never makes a cluster worse:
//
//  1. One pure function, decide (rollout.go), says from all facts whether a pod may be stopped for an update. An unready
//     pod whose router has run stays while there is a failed trial, an unusable listener file, a refused dry run, or a
//     broken pod of the new template.
//  2. One function, apierror.Classify, says what an error of the API server means. A call site says only what it does
//     about each kind.
//  3. A failed phase stops only the phases that depend on it (phases.go). Routers are read whatever cannot be written,
//     and statuses follow them.
//
// # Replacing pods
//
// The StatefulSet has the strategy OnDelete, and the operator replaces pods. rollout.go decides from the pods and from
// what their routers report whether to wait, drain or remove, and replace.go does it. Nothing of that is stored, so any
// operator continues where another one stopped. One router that serves is evicted at a time: when those replaced before
// are ready and serve the snapshot, all lists agree, no key is being replaced and no majority would be lost. A pod that
// has never run is deleted at once. Golden files in resource/testdata check that an upgrade of the operator leaves
// the pod template as it is. Admission may change a template, so decisions read what was applied (applied.go).
//
// A ready router is kept while its successor would have no place (package placement), and while another WampCluster
// tries a new default image (package trial). stall.go decides when such a wait needs a person. During any wait,
// the pods of each template keep a configuration with which they can start (configfiles.go).
//
// With partitionPolicy Majority, the number of pods changes in the steps of package scaling (scale.go).
//
// # Snapshots, keys and peers
//
// Changes close together make one snapshot, at most every two seconds while they go on (publish.go). Its Secret has the
// keys that realms refer to, and no others. The gossip key is replaced in steps, and rotation.go decides on the next
// one from the Secret and the state of the routers.
//
// peers.yaml has the number of replicas. It is raised before the StatefulSet grows, and lowered when pods are gone
// (peers.go). When no router serves for 30 s because too few can start, the operator names one that begins alone.
//
// # Restores and pauses
//
// adopt.go gives objects that have the operator's labels and no owner back to their WampCluster, before anything else
// reads them. It also takes over their fields from the tool that restored them. With spec.paused, a pass runs only the
// phases that write nothing.
package cluster
