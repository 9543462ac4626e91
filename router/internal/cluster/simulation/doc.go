// Package simulation contains only tests. They run the cores of several routers in one goroutine, on a virtual clock, and
// check the cluster's guarantees. A random seed determines when the simulated network delays or loses messages and breaks
// links.
package simulation
