package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/lostrouters"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// ReasonRouterLost is the reason of Ready and Progressing while a router or its node does not respond.
const ReasonRouterLost = "RouterLost"

// deletionOverdue is how long after its grace period a pod may still exist. Only the kubelet ends a deletion, so after
// this time its node is taken for lost.
const deletionOverdue = 30 * time.Second

func isOverdue(pod *corev1.Pod, now time.Time) bool {
	return pod.DeletionTimestamp != nil && len(pod.Finalizers) == 0 && now.Sub(pod.DeletionTimestamp.Time) > deletionOverdue
}

// isSuspected reports whether Kubernetes calls a pod ready, and only routers in a minority speak against that.
func isSuspected(pod *corev1.Pod, view routerstate.View) bool {
	return isReady(pod) && pod.DeletionTimestamp == nil && isCutOff(view, pod.Name)
}

// mayServeUnheard reports whether the operator may be on the small side of a partition: some routers are suspected, and
// the silent routers that Kubernetes has not given up are enough for a majority.
func mayServeUnheard(s *scope) bool {
	suspected := false
	silent := 0
	for i := range s.pods {
		pod := &s.pods[i]
		suspected = suspected || isSuspected(pod, s.view)
		if routerRuns(pod) && !heard(s.view.Replicas[pod.Name]) && !lostrouters.Lost(pod) {
			silent++
		}
	}
	return suspected && 2*silent > int(s.memory.routers)
}

// isLostToMostNodes reports whether routers report that they have lost a pod's router, and they and the operator are on
// several nodes, and on more than half of all. An operator that is cut off hears such a report only from its own node.
func isLostToMostNodes(s *scope, lost *corev1.Pod) bool {
	var all, witnesses []*corev1.Pod
	for i := range s.pods {
		pod := &s.pods[i]
		all = append(all, pod)
		replica := s.view.Replicas[pod.Name]
		if replica.Serving() && !lostrouters.Marked(pod) && !slices.Contains(replica.State.Members, lost.Name) {
			witnesses = append(witnesses, pod)
		}
	}
	return 2*s.nodesWithOwn(witnesses) > max(s.nodesWithOwn(all), 2)
}

// lostRouters returns the state that names the lost routers, their nodes and the remedy, or nil. It includes pods that
// are being deleted: Kubernetes evicts the pods of a lost node, but a StatefulSet replaces them only when the node is
// back or declared dead.
//
// An operator that is cut off sees the healthy routers as lost. So while it may be on the small side, the message names
// both sides, and offers to take a node out of service only if that node's kubelet is silent too.
func lostRouters(s *scope) *conditions.State {
	var lost, reached []*corev1.Pod
	for i := range s.pods {
		pod := &s.pods[i]
		switch {
		case isOverdue(pod, s.now) || isSuspected(pod, s.view) || lostrouters.Lost(pod):
			lost = append(lost, pod)
		case heard(s.view.Replicas[pod.Name]):
			reached = append(reached, pod)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	onLargerSide := s.nodesWithOwn(reached) > len(nodesOf(lost))
	var dead []*corev1.Pod
	for _, pod := range lost {
		wait := lostrouters.Unconfirmed(pod, s.now)
		switch {
		case wait > 0 && !onLargerSide:
			s.requeueAfter(wait)
		case !isSuspected(pod, s.view):
			dead = append(dead, pod)
		}
	}
	message := "Unreachable: " + withNodes(lost) + "."
	if len(dead) == len(lost) {
		message += " Check the node and its network: kubectl describe node " + strings.Join(nodesOf(lost), " ") + "."
	} else {
		message += fmt.Sprintf(" Reachable: %s. The operator itself may be cut off, so check the nodes and the pod network of both sides: kubectl describe node %s.",
			cmp.Or(withNodes(reached), "no router"), strings.Join(nodesOf(slices.Concat(lost, reached)), " "))
	}
	if len(dead) > 0 {
		message += fmt.Sprintf(" If the node is shut down, its routers start elsewhere after: kubectl taint node %s node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
			strings.Join(nodesOf(dead), " "))
	}
	return new(conditions.False(ReasonRouterLost, message))
}

// withNodes lists pods with their nodes.
func withNodes(pods []*corev1.Pod) string {
	names := make([]string, len(pods))
	for i, pod := range pods {
		names[i] = pod.Name + " on node " + pod.Spec.NodeName
	}
	return strings.Join(names, ", ")
}

// nodesWithOwn counts the nodes of some pods, and that of the operator. Without pods it returns 0.
func (s *scope) nodesWithOwn(pods []*corev1.Pod) int {
	nodes := nodesOf(pods)
	if len(nodes) == 0 || s.ownNode == "" || slices.Contains(nodes, s.ownNode) {
		return len(nodes)
	}
	return len(nodes) + 1
}

// nodesOf returns the nodes of some pods, each once.
func nodesOf(pods []*corev1.Pod) (nodes []string) {
	for _, pod := range pods {
		if !slices.Contains(nodes, pod.Spec.NodeName) {
			nodes = append(nodes, pod.Spec.NodeName)
		}
	}
	return nodes
}
