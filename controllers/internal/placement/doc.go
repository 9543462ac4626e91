// Package placement spreads a WampCluster's routers, finds out whether they survive the loss of any one node or zone,
// and decides which router to move if they do not.
//
// The scheduler spreads routers only when it creates their pods. After each node has been drained in turn, two of
// three routers share a node although another node is free. The operator then replaces one of them. An eviction
// cannot be undone, and a waiting pod may take the router's place. So a router is moved only if there is a node that
// the scheduler would prefer (targets.go), and that is known to have room (room.go). The scheduler may still choose
// otherwise. History then ends the repairs until those nodes change. A rolling update waits only if it is known to cost a
// router its place (update.go). Both ask the API server whether it would admit the successor (admission.go).
package placement
