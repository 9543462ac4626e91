package placement

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// pageSize is the most pods that one list request returns. Lists are paged, because batch jobs can leave any number of pods
// pending.
const pageSize = 128

// eachPod calls visit for each pod in any namespace that matches the given field selector and is neither Succeeded nor
// Failed. It stops when visit returns false. The pod is valid only during the call.
func eachPod(ctx context.Context, live client.Reader, having fields.Set, visit func(*corev1.Pod) bool) error {
	selector := client.MatchingFieldsSelector{Selector: fields.AndSelectors(
		having.AsSelector(),
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodSucceeded)),
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodFailed)),
	)}
	next := ""
	for {
		// No resource version is set: with 0, the API server would ignore the limit.
		var page corev1.PodList
		err := live.List(ctx, &page, selector, client.Limit(pageSize), client.Continue(next))
		if err != nil {
			return fmt.Errorf("listing the pods with %s: %w", having, err)
		}
		for i := range page.Items {
			if !visit(&page.Items[i]) {
				return nil
			}
		}
		next = page.Continue
		if next == "" {
			return nil
		}
	}
}

// podsWith returns the unfinished pods that match the given field selector. The selector must name a node, so that the
// node's capacity bounds the result.
func podsWith(ctx context.Context, live client.Reader, having fields.Set) ([]corev1.Pod, error) {
	var pods []corev1.Pod
	err := eachPod(ctx, live, having, func(pod *corev1.Pod) bool {
		pods = append(pods, *pod)
		return true
	})
	return pods, err
}

// onNode returns the field selector for the pods on node. If node is "", it selects unscheduled pods.
func onNode(node string) fields.Set { return fields.Set{"spec.nodeName": node} }

// nominatedFor returns the field selector for the pending pods for which the scheduler is preempting other pods on node.
func nominatedFor(node string) fields.Set {
	return fields.Set{"spec.nodeName": "", "status.nominatedNodeName": node}
}
