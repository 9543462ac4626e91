package placement

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	podresources "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// +kubebuilder:rbac:groups="",resources=resourcequotas,verbs=list

// maxNodesRead bounds the requests of one search for room.
const maxNodesRead = 20

// FindRoom returns "" if the successor of risk.Move can be created, and fits on one of risk.Targets. Otherwise it returns
// the obstacle. live reads from the API server, since the operator caches no pods of other workloads.
func FindRoom(ctx context.Context, live client.Reader, risk *Risk) (obstacle string, err error) {
	obstacle, err = quotaObstacle(ctx, live, risk.Move)
	if obstacle == "" && err == nil {
		obstacle, err = nodeObstacle(ctx, live, risk)
	}
	if apierrors.IsForbidden(err) {
		return fmt.Sprintf("The operator may not list quotas or the pods of all namespaces, so it moves no router: if node %s has room, delete pod %s.",
			risk.Targets[0].Name, risk.Move.Name), nil
	}
	return obstacle, err
}

// quotaObstacle names a quota that has no room for one more router. The share that the eviction frees is not enough,
// because the next pod of any workload can take it.
func quotaObstacle(ctx context.Context, live client.Reader, router *corev1.Pod) (string, error) {
	quota, name, err := exceededQuota(ctx, live, router, true)
	if quota == "" {
		return "", err
	}
	return fmt.Sprintf("ResourceQuota %s has no room for another router (%s), so the operator moves none: raise the quota.", quota, name), nil
}

// exceededQuota returns a quota that a router counts for and that is exceeded, and the resource. oneMore adds another router.
func exceededQuota(ctx context.Context, live client.Reader, router *corev1.Pod, oneMore bool) (string, corev1.ResourceName, error) {
	var quotas corev1.ResourceQuotaList
	err := live.List(ctx, &quotas, client.InNamespace(router.Namespace))
	if err != nil {
		return "", "", fmt.Errorf("listing ResourceQuotas: %w", err)
	}
	usage := quotaUsage(router)
	for i := range quotas.Items {
		quota := &quotas.Items[i]
		for _, name := range slices.Sorted(maps.Keys(quota.Spec.Hard)) {
			needed := usage[name]
			used := quota.Status.Used[name]
			// Whether a scope includes the router is not known. It is assumed for a repair, and not for an update.
			outOfScope := (len(quota.Spec.Scopes) > 0 || quota.Spec.ScopeSelector != nil) && (!oneMore || used.Cmp(needed) < 0)
			if oneMore {
				used.Add(needed)
			}
			if !needed.IsZero() && !outOfScope && used.Cmp(quota.Spec.Hard[name]) > 0 {
				return quota.Name, name, nil
			}
		}
	}
	return "", "", nil
}

// quotaUsage returns what a pod counts for, by the names that quotas use.
func quotaUsage(pod *corev1.Pod) corev1.ResourceList {
	usage := requests(pod)
	for name, amount := range requests(pod) {
		usage["requests."+name] = amount
	}
	for name, amount := range podresources.PodLimits(pod, podresources.PodResourcesOptions{}) {
		usage["limits."+name] = amount
	}
	usage["count/pods"] = usage[corev1.ResourcePods]
	return usage
}

// requests returns what a pod takes of a node's allocatable resources.
func requests(pod *corev1.Pod) corev1.ResourceList {
	all := podresources.PodRequests(pod, podresources.PodResourcesOptions{UseStatusResources: true})
	all[corev1.ResourcePods] = *resource.NewQuantity(1, resource.DecimalSI)
	return all
}

func nodeObstacle(ctx context.Context, live client.Reader, risk *Risk) (string, error) {
	waiting, err := podsOn(ctx, live, "")
	if err != nil {
		return "", err
	}
	for _, node := range risk.Targets[:min(len(risk.Targets), maxNodesRead)] {
		pods, err := podsOn(ctx, live, node.Name)
		if err != nil {
			return "", err
		}
		for i := range waiting {
			if waiting[i].Status.NominatedNodeName == node.Name {
				pods = append(pods, waiting[i])
			}
		}
		if fits(risk.Move, node, pods) {
			return "", nil
		}
	}
	return fmt.Sprintf("No better node has room for a router, so the operator moves none: make room on node %s, or add a node.", risk.Targets[0].Name), nil
}

// podsOn returns the pods of a node that have not ended. For "" these are the pods that wait for a node.
func podsOn(ctx context.Context, live client.Reader, node string) ([]corev1.Pod, error) {
	var list corev1.PodList
	// With resource version 0 the API server answers from its cache, which is indexed by node.
	fromCache := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
	err := live.List(ctx, &list, fromCache, client.MatchingFields{"spec.nodeName": node})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of node %q: %w", node, err)
	}
	return slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool {
		return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	}), nil
}

// fits reports whether a router can run on a node beside its pods.
func fits(router *corev1.Pod, node *corev1.Node, pods []corev1.Pod) bool {
	needed := requests(router)
	maps.DeleteFunc(needed, func(_ corev1.ResourceName, amount resource.Quantity) bool { return amount.IsZero() })
	for i := range pods {
		if repels(router, &pods[i]) || repels(&pods[i], router) {
			return false
		}
		taken := requests(&pods[i])
		for name, amount := range needed {
			amount.Add(taken[name])
			needed[name] = amount
		}
	}
	for name, amount := range needed {
		if amount.Cmp(node.Status.Allocatable[name]) > 0 {
			return false
		}
	}
	return true
}

// repels reports whether the required anti-affinity of a pod may exclude another pod from its node.
func repels(pod, other *corev1.Pod) bool {
	return slices.ContainsFunc(requiredAntiAffinity(pod), func(term corev1.PodAffinityTerm) bool {
		ownNamespaceOnly := len(term.Namespaces) == 0 && term.NamespaceSelector == nil
		if ownNamespaceOnly && pod.Namespace != other.Namespace {
			return false
		}
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err != nil || selector.Matches(labels.Set(other.Labels))
	})
}
