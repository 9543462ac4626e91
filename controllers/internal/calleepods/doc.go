// Package calleepods tells Kubernetes what the routers know about the pods of callees.
//
// A pod opts in by listing the readiness gate wamp-operator.io/registered. The operator sets that condition when the
// pod's callee has registered what is expected of it (see obstacle), and never resets it: a router that restarts must
// not make an application unready. The pod of an active callee also gets a label and a deletion cost, so that a rollout
// or a scale-down removes standbys first.
//
// Three rules limit what a client can cause:
//
//   - Only pods in the namespace of the WampProcedure or WampService are read or written.
//   - Only pods that opted in are written.
//   - The instance name that a client states proves nothing. A callee belongs to a pod if it connects from the
//     pod's IP address, or has authenticated with a ServiceAccount token that is bound to the pod.
//
// No pods are watched or cached, because a readiness gate cannot be selected, and the operator would have to receive
// every pod of the Kubernetes cluster. The pod of a callee is looked up once, when the routers report its session.
package calleepods
