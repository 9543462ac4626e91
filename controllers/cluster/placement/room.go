package placement

import (
	"context"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	podresources "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// maxNodesRead is the most nodes whose pods are listed in one search for free capacity.
const maxNodesRead = 20

// CheckCapacity checks that the replacement for risk.PodToEvict would be admitted, and would fit on one of the nodes in
// risk.Targets. It returns "" if so, and otherwise a message that says why not. Quota that the eviction frees is not treated
// as available, because a pod of any other workload could take it first.
func CheckCapacity(ctx context.Context, api API, set *appsv1.StatefulSet, risk *Risk) (obstacle string, err error) {
	successor, err := checkAdmission(ctx, api, set, risk.PodToEvict, false)
	if successor.obstacle.Message != "" {
		return "The operator moves no router. " + successor.obstacle.Message, nil
	}
	if err == nil {
		obstacle, err = nodeObstacle(ctx, api, successor.pod, risk.Targets)
	}
	if kubeapi.Classify(err) == kubeapi.Forbidden {
		return fmt.Sprintf("The operator may not list quotas or the pods of all namespaces, so it moves no router: if node %s has room, delete pod %s.",
			risk.Targets[0].Name, risk.PodToEvict.Name), nil
	}
	return obstacle, err
}

// requests returns a pod's total resource requests, including one unit of the node's pod count.
func requests(pod *corev1.Pod) corev1.ResourceList {
	all := podresources.PodRequests(pod, podresources.PodResourcesOptions{UseStatusResources: true})
	all[corev1.ResourcePods] = *resource.NewQuantity(1, resource.DecimalSI)
	return all
}

func nodeObstacle(ctx context.Context, live client.Reader, successor *corev1.Pod, targets []*corev1.Node) (string, error) {
	for _, node := range targets[:min(len(targets), maxNodesRead)] {
		pods, err := podsWith(ctx, live, onNode(node.Name))
		if err != nil {
			return "", err
		}
		if !fits(successor, node, pods) {
			continue
		}
		nominated, err := podsWith(ctx, live, nominatedFor(node.Name))
		if err != nil {
			return "", err
		}
		if fits(successor, node, append(pods, nominated...)) {
			return "", nil
		}
	}
	return fmt.Sprintf("No better node has room for a router, so the operator moves none: make room on node %s, or add a node.", targets[0].Name), nil
}

// fits reports whether router could run on node in addition to pods, given their resource requests and required
// anti-affinities.
func fits(router *corev1.Pod, node *corev1.Node, pods []corev1.Pod) bool {
	needed := requests(router)
	maps.DeleteFunc(needed, func(_ corev1.ResourceName, amount resource.Quantity) bool { return amount.IsZero() })
	for i := range pods {
		if hasAntiAffinityTo(router, &pods[i]) || hasAntiAffinityTo(&pods[i], router) {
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

// hasAntiAffinityTo reports whether a required anti-affinity term of pod may match other, so that they cannot share a node.
func hasAntiAffinityTo(pod, other *corev1.Pod) bool {
	return slices.ContainsFunc(requiredAntiAffinity(pod), func(term corev1.PodAffinityTerm) bool {
		ownNamespaceOnly := len(term.Namespaces) == 0 && term.NamespaceSelector == nil
		if ownNamespaceOnly && pod.Namespace != other.Namespace {
			return false
		}
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err != nil || selector.Matches(labels.Set(other.Labels))
	})
}
