package cluster

import (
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

// lostRouters returns the state that names the lost routers, their nodes and the remedy, or nil. It includes pods that
// are being deleted: Kubernetes evicts the pods of a lost node, but a StatefulSet replaces them only when the node is
// back or declared dead.
func lostRouters(pods []corev1.Pod, view routerstate.View, now time.Time) *conditions.State {
	var routers, nodes []string
	for i := range pods {
		pod := &pods[i]
		cutOff := isReady(pod) && pod.DeletionTimestamp == nil && isCutOff(view, pod.Name)
		if !isOverdue(pod, now) && !cutOff && !lostrouters.Lost(pod) {
			continue
		}
		routers = append(routers, pod.Name+" on node "+pod.Spec.NodeName)
		if !slices.Contains(nodes, pod.Spec.NodeName) {
			nodes = append(nodes, pod.Spec.NodeName)
		}
	}
	if len(routers) == 0 {
		return nil
	}
	return new(conditions.False(ReasonRouterLost, fmt.Sprintf(
		"Unreachable: %s. Check the node and its network: kubectl describe node %[2]s. "+
			"If the node is shut down, its routers start elsewhere after: kubectl taint node %[2]s node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
		strings.Join(routers, ", "), strings.Join(nodes, " "))))
}
