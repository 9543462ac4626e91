package placement

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// pageSize is the most pods that one request reads. A batch queue can have any number of waiting pods.
const pageSize = 128

// eachPod calls visit for the pods of all namespaces that have some fields and have not ended, until it returns false.
// The pod is valid only during the call.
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

// podsWith returns the pods of eachPod. The fields must name a node, whose capacity then bounds the result.
func podsWith(ctx context.Context, live client.Reader, having fields.Set) ([]corev1.Pod, error) {
	var pods []corev1.Pod
	err := eachPod(ctx, live, having, func(pod *corev1.Pod) bool {
		pods = append(pods, *pod)
		return true
	})
	return pods, err
}

// onNode returns the fields of a node's pods. For "" these are the pods that wait for a node.
func onNode(node string) fields.Set { return fields.Set{"spec.nodeName": node} }

// nominatedFor returns the fields of the waiting pods for which the scheduler is making room on a node.
func nominatedFor(node string) fields.Set {
	return fields.Set{"spec.nodeName": "", "status.nominatedNodeName": node}
}
