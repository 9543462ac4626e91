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

// UpdateObstacle returns why the given router pod would be left without a replacement if a rolling update of the StatefulSet
// evicted it. nodes is nil if they cannot be read.
//
// The user has asked for the update, so the check is less strict than CheckCapacity. It reports an obstacle only if the API
// server would refuse the replacement, or a pending pod would take the only free capacity. An update that needs a new node
// continues, because only a pending pod makes an autoscaler add a node.
func UpdateObstacle(ctx context.Context, api API, set *appsv1.StatefulSet, router *corev1.Pod, nodes map[string]*corev1.Node) (Obstacle, error) {
	successor, err := checkAdmission(ctx, api, set, router, true)
	if err != nil || successor.obstacle.Message != "" {
		return successor.obstacle, err
	}
	own := nodes[router.Spec.NodeName]
	if own == nil || !isSchedulable(own) || changesSchedulingRules(successor.pod, router) {
		return Obstacle{}, nil
	}
	// Check the other nodes first. That is cheaper than listing the pending pods, whose number is unbounded.
	elsewhere, err := mayFitElsewhere(ctx, api, successor.pod, own, nodes)
	if err != nil || elsewhere {
		return Obstacle{}, err
	}
	contested, err := pendingPodsTakeCapacity(ctx, api, router, successor.pod, own)
	if err != nil || !contested {
		return Obstacle{}, err
	}
	// The message does not name the pending pod, because it may be in another team's namespace.
	return Obstacle{Transient: true, Uncertain: true, Message: fmt.Sprintf(
		"A pod that waits for a node would take the place of %s, and no other node has room: add a node.", router.Name)}, nil
}

// changesSchedulingRules reports whether a router's replacement pod (successor) differs from its current pod in its priority
// class or its required anti-affinity.
func changesSchedulingRules(successor, router *corev1.Pod) bool {
	sameAntiAffinity := equality.Semantic.DeepEqual(requiredAntiAffinity(router), requiredAntiAffinity(successor))
	return !sameAntiAffinity || successor.Spec.PriorityClassName != router.Spec.PriorityClassName
}

// needsOnlyCapacity reports whether pod is unschedulable and has no volume claim, resource claim, host port or rule about other
// pods that could be the cause. Free capacity would then be enough to schedule it.
func needsOnlyCapacity(pod *corev1.Pod) bool {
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

// pendingPodsTakeCapacity reports whether pending pods would take the capacity that evicting router frees on node, so that successor no
// longer fits. The scheduler assigns that capacity before successor exists. Pods with a lower priority are ignored, because
// successor would preempt them.
func pendingPodsTakeCapacity(ctx context.Context, live client.Reader, router, successor *corev1.Pod, node *corev1.Node) (bool, error) {
	present, err := podsWith(ctx, live, onNode(node.Name))
	if err != nil {
		return false, err
	}
	// after simulates the node's pods after the eviction. Only pods that fit are added, which bounds its size.
	after := slices.DeleteFunc(slices.Clone(present), func(pod corev1.Pod) bool { return pod.UID == router.UID })
	contested := false
	err = eachPod(ctx, live, onNode(""), func(pod *corev1.Pod) bool {
		yields := ptr.Deref(pod.Spec.Priority, 0) < ptr.Deref(router.Spec.Priority, 0)
		competes := !yields && pod.DeletionTimestamp == nil && needsOnlyCapacity(pod) && selectedBy(pod)(node)
		if competes && !fits(pod, node, present) && fits(pod, node, after) {
			after = append(after, *pod)
			contested = !fits(successor, node, after)
		}
		return !contested
	})
	return contested, err
}

// mayFitElsewhere reports whether a router's replacement pod fits on any node except the router's current node (own). It
// also reports true if there are too many nodes to check.
func mayFitElsewhere(ctx context.Context, live client.Reader, successor *corev1.Pod, own *corev1.Node, nodes map[string]*corev1.Node) (bool, error) {
	selected := selectedBy(successor)
	others := slices.DeleteFunc(slices.Collect(maps.Values(nodes)), func(node *corev1.Node) bool {
		return node.Name == own.Name || !selected(node) || !isSchedulable(node)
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
