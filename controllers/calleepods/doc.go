// Package calleepods sets a readiness gate, a label and a deletion cost on application pods, according to the registrations
// that routers report.
//
// A pod opts in by listing the readiness gate wamp-operator.io/registered. The operator sets that condition to True, or
// "opens the gate", when the pod's callee has registered the expected procedures (see gateObstacle). It never resets the
// condition, because a router's restart must not make an application unready. The pod of an active callee also gets a label
// and a deletion cost, so that a rollout or a scale-down removes standbys first.
//
// Three rules limit the effect that a WAMP client can have on pods:
//
//   - Only pods in the namespace of the WampProcedure or WampService are read or written.
//   - Only pods that opted in are written.
//   - The instance name that a client states proves nothing. A callee belongs to a pod if it connects from the
//     pod's IP address, or has authenticated with a ServiceAccount token that is bound to the pod.
//
// Pods are neither watched nor cached. No selector matches a readiness gate, so the operator would have to receive every pod
// of the Kubernetes cluster. Instead, a callee's pod is looked up once, when the routers report its session.
package calleepods
