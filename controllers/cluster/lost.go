package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/lostrouters"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// deletionOverdue is how long a terminating pod may outlive its grace period. Only the kubelet completes a deletion, so
// after this time the pod's node is assumed to be lost.
const deletionOverdue = 30 * time.Second

func isOverdue(pod *corev1.Pod, now time.Time) bool {
	return pod.DeletionTimestamp != nil && len(pod.Finalizers) == 0 && now.Sub(pod.DeletionTimestamp.Time) > deletionOverdue
}

// isReadyButUnreachable reports whether a router pod is Ready in Kubernetes, although neither the operator nor any router
// that reports to the operator can reach it. It also requires that all those routers are on the minority side of a
// partition, so the pod may be healthy on the other side.
func isReadyButUnreachable(pod *corev1.Pod, view routerstate.View) bool {
	return isReady(pod) && pod.DeletionTimestamp == nil && isCutOff(view, pod.Name)
}

// operatorMayBeCutOff reports whether the operator may be on the minority side of a network partition. That is the case if
// some unreachable pod is still Ready (see isReadyButUnreachable), and the unreachable routers that are not marked as lost could form
// a majority.
func operatorMayBeCutOff(s *scope) bool {
	suspected := false
	silent := 0
	for i := range s.pods {
		pod := &s.pods[i]
		suspected = suspected || isReadyButUnreachable(pod, s.view)
		if routerRuns(pod) && !hasState(s.view.Replicas[pod.Name]) && !lostrouters.Lost(pod) {
			silent++
		}
	}
	return suspected && 2*silent > int(s.memory.clusterSize)
}

// isUnreachableFromMostNodes reports whether the given router pod is unreachable from at least two nodes, and from more than
// half of all. It counts the operator's node, and the nodes of the serving routers whose member lists lack the pod. An
// operator that is itself cut off receives such reports only from its own node.
func isUnreachableFromMostNodes(s *scope, lost *corev1.Pod) bool {
	var all, witnesses []*corev1.Pod
	for i := range s.pods {
		pod := &s.pods[i]
		all = append(all, pod)
		replica := s.view.Replicas[pod.Name]
		if replica.Serving() && !lostrouters.IsMarkedLost(pod) && !slices.Contains(replica.State.Members, lost.Name) {
			witnesses = append(witnesses, pod)
		}
	}
	return 2*s.countNodesWithOperator(witnesses) > max(s.countNodesWithOperator(all), 2)
}

// lostRouters returns a condition state whose message names the unreachable routers, their nodes and the remedy. It returns
// nil if there are none. Terminating pods are included: Kubernetes evicts the pods of a lost node, but a StatefulSet
// replaces them only when the node is back or declared dead.
//
// An operator that is cut off sees the healthy routers as lost. So while it may be on the minority side of a partition, the
// message names both sides. It then suggests the out-of-service taint only for a node whose kubelet does not respond either.
func lostRouters(s *scope) *conditions.State {
	var lost, reached []*corev1.Pod
	// awaitsAnswer is true while a first request to a ready router is under way, as after a change of the leader. It is too
	// early then to say which routers the operator reaches.
	awaitsAnswer := false
	for i := range s.pods {
		pod := &s.pods[i]
		switch {
		case isOverdue(pod, s.now) || isReadyButUnreachable(pod, s.view) || lostrouters.Lost(pod):
			lost = append(lost, pod)
		case hasState(s.view.Replicas[pod.Name]):
			reached = append(reached, pod)
		case isReady(pod) && s.view.Replicas[pod.Name].Trouble == "":
			awaitsAnswer = true
		}
	}
	if len(lost) == 0 {
		return nil
	}
	onLargerSide := s.countNodesWithOperator(reached) > len(nodesOf(lost))
	var dead []*corev1.Pod
	for _, pod := range lost {
		wait := lostrouters.TimeUntilConfirmed(pod, s.now)
		switch {
		case wait > 0 && !onLargerSide:
			s.requeueAfter(wait)
		case !isReadyButUnreachable(pod, s.view):
			dead = append(dead, pod)
		}
	}
	message := "Unreachable: " + describePods(lost) + "."
	if len(dead) == len(lost) || awaitsAnswer {
		message += " Check the node and its network: kubectl describe node " + strings.Join(nodesOf(lost), " ") + "."
	} else {
		message += fmt.Sprintf(" Reachable: %s. The operator itself may be cut off, so check the nodes and the pod network of both sides: kubectl describe node %s.",
			cmp.Or(describePods(reached), "no router"), strings.Join(nodesOf(slices.Concat(lost, reached)), " "))
	}
	if len(dead) > 0 {
		message += fmt.Sprintf(" If the node is shut down, its routers start elsewhere after: kubectl taint node %s node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
			strings.Join(nodesOf(dead), " "))
	}
	return new(conditions.False(conditions.ReasonRouterLost, message))
}

// describePods formats pods as a comma-separated list of "POD on node NODE".
func describePods(pods []*corev1.Pod) string {
	names := make([]string, len(pods))
	for i, pod := range pods {
		names[i] = pod.Name + " on node " + pod.Spec.NodeName
	}
	return strings.Join(names, ", ")
}

// countNodesWithOperator returns the number of distinct nodes that run one of pods or this operator. It returns 0 if pods is
// empty.
func (s *scope) countNodesWithOperator(pods []*corev1.Pod) int {
	nodes := nodesOf(pods)
	if len(nodes) == 0 || s.ownNode == "" || slices.Contains(nodes, s.ownNode) {
		return len(nodes)
	}
	return len(nodes) + 1
}

// nodesOf returns the names of the pods' nodes, without duplicates.
func nodesOf(pods []*corev1.Pod) (nodes []string) {
	for _, pod := range pods {
		if !slices.Contains(nodes, pod.Spec.NodeName) {
			nodes = append(nodes, pod.Spec.NodeName)
		}
	}
	return nodes
}
