// Package simulation tests the operator's updates and statuses in virtual time, because their rules speak of minutes.
//
// The operator runs unchanged, with its manager, caches and timeouts. Its HTTP transports lead to an API server and to
// routers in memory, beside a StatefulSet controller and kubelets. That API server validates nothing, so a test that depends
// on the real one's answers belongs in package envtest.
//
// The tests know no decision of the operator. They judge which pods it stops, and what the WampCluster's status says.
package simulation
