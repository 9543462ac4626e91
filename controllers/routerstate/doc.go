// Package routerstate reads the state streams of router pods and merges them into one state of each
// cluster: which replica serves what, and which callees a procedure has. It also reads their load.
//
// This package is not a public API. Its released names keep working.
//
// One goroutine for each router keeps its stream open, and connects again when it breaks. Changes are
// passed to subscribers; nothing is polled.
//
// The callees that are connected to a router are those that it reports itself. The reports of other
// routers about them count only while it is not connected. Until a router of a cluster has reported,
// the cluster is Unknown: an operator that has just started draws no conclusions.
package routerstate
