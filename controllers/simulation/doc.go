// Package simulation tests the operator's updates and statuses in virtual time, because their timeouts last minutes.
//
// The operator runs unchanged, with its manager, caches and timeouts. Its HTTP transports lead to an in-memory API server and
// in-memory routers, beside a simulated StatefulSet controller and kubelets. That API server validates nothing, so a test that
// depends on the real one's responses belongs in package envtest.
//
// The tests do not inspect the operator's decisions. They check which pods it stops, and the WampCluster's status.
package simulation
