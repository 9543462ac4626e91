// Package placement finds out whether a majority of a WampCluster's routers survives the loss of any one node or zone,
// and which router to move if it does not.
//
// The scheduler spreads routers only when it creates their pods. After each node has been drained in turn, two of
// three routers share a node although another node is free. The operator then replaces one of them, and relies on the
// scheduler to choose the free node. The operator does not see the resources that other pods use, so a repair can
// fail. History therefore spaces repairs out, and ends them after a few.
package placement
