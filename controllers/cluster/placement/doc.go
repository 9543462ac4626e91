// Package placement spreads a WampCluster's routers, finds out whether they survive the loss of any one node or zone,
// and decides which router to move if they do not.
//
// The scheduler spreads routers only when their pods are created. After all nodes have been drained one by one, two of three
// routers share a node although another node is free. The operator then evicts one of the two, which this package calls a
// repair. The pod that replaces a router is its successor.
//
// An eviction cannot be undone, and a pending pod may take the capacity that it frees. So a router is moved only if the
// scheduler would prefer another node (targets.go), and that node is known to have room (room.go). If the scheduler still
// chooses badly, History stops further repairs until those nodes change. A rolling update is less cautious: it waits only if
// the successor is known to have no room (update.go). Repairs and updates both ask the API server whether it would admit the
// successor (admission.go).
package placement
