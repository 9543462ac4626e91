package placement

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// UpdateObstacle returns why a router would lose its place if a rolling update evicted it, or "". next is the spec of its
// successor, and nodes is nil if they cannot be read.
//
// Unlike a repair, an update was asked for. So it waits only if the loss is known: a quota is overdrawn, or a waiting pod
// would take the only place. An update that needs a new node goes on, since only a pending pod makes an autoscaler add one.
func UpdateObstacle(ctx context.Context, live client.Reader, router *corev1.Pod, next *corev1.PodSpec, nodes map[string]*corev1.Node) (string, error) {
	if mayMakeRoom(next, router) {
		return "", nil
	}
	quota, resource, err := exceededQuota(ctx, live, router, false)
	if err != nil {
		return "", err
	}
	if quota != "" {
		return fmt.Sprintf("ResourceQuota %s is exceeded (%s), and would refuse the successor of %s: raise the quota.", quota, resource, router.Name), nil
	}
	own := nodes[router.Spec.NodeName]
	if own == nil {
		return "", nil
	}
	contested, err := isContested(ctx, live, router, own)
	if err != nil || !contested {
		return "", err
	}
	elsewhere, err := mayFitElsewhere(ctx, live, router, next, nodes)
	if err != nil || elsewhere {
		return "", err
	}
	// The other pod is not named, because it may be in the namespace of another team.
	return fmt.Sprintf("A pod that waits for a node would take the place of %[1]s, and no other node has room: add a node, or delete pod %[1]s.", router.Name), nil
}

// mayMakeRoom reports whether a spec needs less than a pod, or changes its priority or the pods that it avoids.
func mayMakeRoom(next *corev1.PodSpec, pod *corev1.Pod) bool {
	sameRules := equality.Semantic.DeepEqual(requiredAntiAffinity(pod), requiredAntiAffinity(&corev1.Pod{Spec: *next}))
	if !sameRules || next.PriorityClassName != pod.Spec.PriorityClassName {
		return true
	}
	lowers := func(from, to corev1.ResourceList) bool {
		for name, amount := range from {
			if amount.Cmp(to[name]) > 0 {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(pod.Spec.Containers, func(old corev1.Container) bool {
		return slices.ContainsFunc(next.Containers, func(c corev1.Container) bool {
			requested := corev1.ResourceList{}
			maps.Copy(requested, c.Resources.Limits) // a request defaults to its limit
			maps.Copy(requested, c.Resources.Requests)
			return c.Name == old.Name && (lowers(old.Resources.Requests, requested) || lowers(old.Resources.Limits, c.Resources.Limits))
		})
	})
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
func isContested(ctx context.Context, live client.Reader, router *corev1.Pod, node *corev1.Node) (bool, error) {
	waiting, err := podsOn(ctx, live, "")
	if err != nil {
		return false, err
	}
	waiting = slices.DeleteFunc(waiting, func(pod corev1.Pod) bool {
		yields := ptr.Deref(pod.Spec.Priority, 0) < ptr.Deref(router.Spec.Priority, 0)
		return yields || pod.DeletionTimestamp != nil || !needsOnlyRoom(&pod) || !selectedBy(&pod)(node)
	})
	if len(waiting) == 0 || !isOpen(node) {
		return false, nil
	}
	present, err := podsOn(ctx, live, node.Name)
	if err != nil {
		return false, err
	}
	after := slices.DeleteFunc(slices.Clone(present), func(pod corev1.Pod) bool { return pod.UID == router.UID })
	for i := range waiting {
		pod := &waiting[i]
		if fits(pod, node, present) || !fits(pod, node, after) {
			continue
		}
		after = append(after, *pod)
		if !fits(router, node, after) {
			return true, nil
		}
	}
	return false, nil
}

// mayFitElsewhere reports whether a router's successor fits on another node, or whether there are too many to tell.
func mayFitElsewhere(ctx context.Context, live client.Reader, router *corev1.Pod, next *corev1.PodSpec, nodes map[string]*corev1.Node) (bool, error) {
	selected := selectedBy(&corev1.Pod{Spec: *next})
	others := slices.DeleteFunc(slices.Collect(maps.Values(nodes)), func(node *corev1.Node) bool {
		return node.Name == router.Spec.NodeName || !selected(node) || !isOpen(node)
	})
	if len(others) > maxNodesRead {
		return true, nil
	}
	for _, node := range others {
		pods, err := podsOn(ctx, live, node.Name)
		if err != nil {
			return false, err
		}
		if fits(router, node, pods) {
			return true, nil
		}
	}
	return false, nil
}
