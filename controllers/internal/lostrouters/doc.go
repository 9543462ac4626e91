// Package lostrouters takes a router that nobody reaches out of its Service, and puts it back when it returns.
//
// Kubernetes keeps the pods of a dead node ready until the node has been silent for 50 s. This package does earlier
// what the node lifecycle controller does then: it sets the pod's Ready condition to False. Selectors and pod templates
// stay as they are. A kubelet that is alive overwrites the condition within 10 s, so no router stays out of the Service
// because the operator is away.
//
// Every replica of the operator runs this controller, because the leader may be on the node that died. Each follows the
// state streams of the routers. When one router stops listing another as a member, the controller probes all of them.
// A router is lost if it does not answer, and no witness lists it. A witness is a router that answers, is ready, and is
// in the Service.
//
// In a network partition two operators can each see the routers of the other side as lost. To keep one router in the
// Service, an operator first annotates the pod of a witness, and then marks the lost pods. Every write has the resource
// version from before the annotation as its precondition. Of two operators that take out each other's witness, at
// least one therefore gets a conflict. An operator that reaches no majority probes twice, so the larger side usually
// writes first.
//
// # An operator that is cut off
//
// When only the pod network of a node fails, an operator on that node sees what it would see if all other nodes had
// died, and marks their routers. Their kubelets undo that, which proves that those nodes are alive. So each mark leaves
// the condition conditionMarked on its pod, and a pod in the Service with that condition is disputed. During a dispute,
// only an operator whose side has more nodes than the silent side marks routers. A single node is never that side,
// however many routers it has. The condition is removed when one operator reaches all routers in the Service again. It is
// stored in the pods, so it binds all operators, also one that starts later.
package lostrouters
