package placement

import (
	"context"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// UpdateObstacle returns why a router would lose its place if a rolling update of set evicted it. nodes is nil if they
// cannot be read.
//
// Unlike a repair, an update was asked for. So it waits only if the API server would refuse the successor, or a waiting pod
// would take the only place. An update that needs a new node goes on, since only a pending pod makes an autoscaler add one.
func UpdateObstacle(ctx context.Context, api API, set *appsv1.StatefulSet, router *corev1.Pod, nodes map[string]*corev1.Node) (Obstacle, error) {
	successor, err := admit(ctx, api, set, router, true)
	if err != nil || successor.obstacle.Message != "" {
		return successor.obstacle, err
	}
	own := nodes[router.Spec.NodeName]
	if own == nil || !isOpen(own) || changesRules(successor.pod, router) {
		return Obstacle{}, nil
	}
	// The other nodes come first, because there is no bound on the waiting pods.
	elsewhere, err := mayFitElsewhere(ctx, api, successor.pod, own, nodes)
	if err != nil || elsewhere {
		return Obstacle{}, err
	}
	contested, err := isContested(ctx, api, router, successor.pod, own)
	if err != nil || !contested {
		return Obstacle{}, err
	}
	// The other pod is not named, because it may be in the namespace of another team.
	return Obstacle{Transient: true, Uncertain: true, Message: fmt.Sprintf(
		"A pod that waits for a node would take the place of %s, and no other node has room: add a node.", router.Name)}, nil
}

// changesRules reports whether a successor has another priority than a router, or avoids other pods.
func changesRules(successor, router *corev1.Pod) bool {
	sameAntiAffinity := equality.Semantic.DeepEqual(requiredAntiAffinity(router), requiredAntiAffinity(successor))
	return !sameAntiAffinity || successor.Spec.PriorityClassName != router.Spec.PriorityClassName
}

// needsOnlyRoom reports whether the scheduler has found no node for a pod, and no volume, port or other pod can be why.
func needsOnlyRoom(pod *corev1.Pod) bool {
	tried := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable
	})
	hasClaim := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil })
	hasHostPort := slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Ports, func(port corev1.ContainerPort) bool { return port.HostPort != 0 })
	})
	mustSpread := slices.ContainsFunc(pod.Spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable == corev1.DoNotSchedule
	})
	return tried && !hasClaim && !hasHostPort && !mustSpread && len(pod.Spec.ResourceClaims) == 0 && !dependsOnOtherPods(pod)
}

// isContested reports whether pods wait for just the room that a router has on its node. The scheduler gives them that
// room before the router's successor exists. A successor with a higher priority takes the room back.
func isContested(ctx context.Context, live client.Reader, router, successor *corev1.Pod, node *corev1.Node) (bool, error) {
	present, err := podsWith(ctx, live, onNode(node.Name))
	if err != nil {
		return false, err
	}
	// after grows only by pods that fit on the node.
	after := slices.DeleteFunc(slices.Clone(present), func(pod corev1.Pod) bool { return pod.UID == router.UID })
	contested := false
	err = eachPod(ctx, live, onNode(""), func(pod *corev1.Pod) bool {
		yields := ptr.Deref(pod.Spec.Priority, 0) < ptr.Deref(router.Spec.Priority, 0)
		competes := !yields && pod.DeletionTimestamp == nil && needsOnlyRoom(pod) && selectedBy(pod)(node)
		if competes && !fits(pod, node, present) && fits(pod, node, after) {
			after = append(after, *pod)
			contested = !fits(successor, node, after)
		}
		return !contested
	})
	return contested, err
}

// mayFitElsewhere reports whether a successor fits on another node than own, or whether there are too many to tell.
func mayFitElsewhere(ctx context.Context, live client.Reader, successor *corev1.Pod, own *corev1.Node, nodes map[string]*corev1.Node) (bool, error) {
	selected := selectedBy(successor)
	others := slices.DeleteFunc(slices.Collect(maps.Values(nodes)), func(node *corev1.Node) bool {
		return node.Name == own.Name || !selected(node) || !isOpen(node)
	})
	if len(others) > maxNodesRead {
		return true, nil
	}
	for _, node := range others {
		pods, err := podsWith(ctx, live, onNode(node.Name))
		if err != nil {
			return false, err
		}
		if fits(successor, node, pods) {
			return true, nil
		}
	}
	return false, nil
}
