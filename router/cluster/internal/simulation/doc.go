// Package simulation has only tests. They run the cores of several routers in one goroutine, on a virtual clock and
// a network that delays, loses and breaks as a seed says, and check the promises of the cluster.
package simulation
