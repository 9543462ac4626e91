package lostrouters

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// plan lists the router pods of one WampCluster whose conditions must change after the operator has probed which routers are
// reachable.
type plan struct {
	// podKeptInService is a ready, reachable pod that stays in the Service. It is set whenever lost is not empty.
	podKeptInService *corev1.Pod
	// lost are the pods to remove from the Service, and toReadmit are the pods to add again.
	lost      []*corev1.Pod
	toReadmit []*corev1.Pod
	// clearWasUnreachable are the pods from which to remove the condition that records their earlier unreachability, because all routers
	// in the Service are reachable again.
	clearWasUnreachable []*corev1.Pod
}

// needsProbe reports whether the routers' state streams suggest that a router has become unreachable, or is reachable again.
// The operator must probe the routers to confirm that, because the stream of a dead router stays open for some seconds with
// its last state.
func needsProbe(pods []*corev1.Pod, view routerstate.View) bool {
	for _, pod := range pods {
		if (IsMarkedLost(pod) || isReadyAfterMarkedLost(pod)) && view.Replicas[pod.Name].Connected {
			return true
		}
		if !inService(pod) {
			continue
		}
		for _, other := range pods {
			router := view.Replicas[other.Name]
			if inService(other) && router.Connected && router.Serving() && !slices.Contains(router.State.Members, pod.Name) {
				return true
			}
		}
	}
	return false
}

// decide returns which pods to remove from or add to the Service, given the answers to a probe. A pod that was not probed is
// left alone. ownNode is this operator's node, or "" if unknown.
func decide(pods []*corev1.Pod, answers map[types.UID]probeResult, ownNode string) plan {
	var result plan
	listed := map[string]bool{}
	for _, pod := range pods {
		if !inService(pod) || !answers[pod.UID].ready() {
			continue
		}
		if result.podKeptInService == nil {
			result.podKeptInService = pod
		}
		for _, name := range answers[pod.UID].state.Members {
			listed[name] = true
		}
	}
	serviceIsEmpty := !slices.ContainsFunc(pods, inService)
	reachesService := !slices.ContainsFunc(pods, func(pod *corev1.Pod) bool { return inService(pod) && answers[pod.UID].state == nil })
	mayMark := !slices.ContainsFunc(pods, isReadyAfterMarkedLost) || isOnLargerSide(pods, answers, ownNode)
	for _, pod := range pods {
		got := answers[pod.UID]
		switch {
		case mayMark && inService(pod) && got.silent && result.podKeptInService != nil && !listed[pod.Name]:
			result.lost = append(result.lost, pod)
		case IsMarkedLost(pod) && got.ready() && readyUnlessMarkedLost(pod) && (listed[pod.Name] || serviceIsEmpty):
			// Add the pod to the Service again only if a router in the Service lists it as a cluster member, or the Service
			// is empty. That the operator reaches the pod is not enough, because both may be cut off from the other routers.
			result.toReadmit = append(result.toReadmit, pod)
		case isReadyAfterMarkedLost(pod) && reachesService:
			result.clearWasUnreachable = append(result.clearWasUnreachable, pod)
		}
	}
	return result
}

// isOnLargerSide reports whether the reachable nodes outnumber the nodes on which no router answers. A node is reachable if
// it runs this operator or a router that answers.
func isOnLargerSide(pods []*corev1.Pod, answers map[types.UID]probeResult, ownNode string) bool {
	reached := sets.New[string]()
	silent := sets.New[string]()
	if ownNode != "" {
		reached.Insert(ownNode)
	}
	for _, pod := range pods {
		got, probed := answers[pod.UID]
		if probed && !got.silent {
			reached.Insert(pod.Spec.NodeName)
		} else {
			silent.Insert(pod.Spec.NodeName)
		}
	}
	return reached.Len() > silent.Difference(reached).Len()
}
