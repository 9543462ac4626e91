// Package lostrouters removes an unreachable router from the endpoints of its Service, and adds it again when it returns.
//
// Kubernetes keeps the pods of a dead node ready until the node has been silent for 50 s. The node lifecycle controller then
// sets their Ready condition to False. This package makes the same change sooner, and calls that marking the pod. Selectors
// and pod templates are not changed. A live kubelet overwrites the condition within 10 s, so no router stays out of the
// Service because the operator is down.
//
// Every operator pod runs this controller, because the leader may be on the node that died. Each reads the state streams of
// the routers. When one router stops listing another as a member, the controller probes all routers. A router is lost if it
// does not answer, and no witness lists it as a member. A witness is a router that answers, is ready, and is in the Service.
//
// In a network partition, two operators can each see the routers on the other side as lost. To keep at least one router in
// the Service, an operator first annotates the pod of a witness, and then marks the lost pods. Each write is conditional on
// the pod's resourceVersion from before the annotation. If two operators try to mark each other's witness, at least one
// therefore gets a conflict. An operator that reaches no majority probes twice, so the larger side usually writes first.
//
// # An operator that is cut off
//
// If only the pod network of a node fails, an operator on that node sees all other nodes as dead, and marks their routers.
// Their kubelets set Ready again, which proves that those nodes are alive. To detect this, marking a pod also adds
// conditionWasUnreachable, which the kubelet keeps. A pod that is Ready and has that condition is called disputed.
//
// While any pod is disputed, an operator marks routers only if it reaches more nodes than it cannot reach. A single node
// never qualifies, however many routers it has. The condition is removed when an operator reaches all routers in the Service
// again. It is stored in the pods, so it binds all operators, including those that start later.
package lostrouters
