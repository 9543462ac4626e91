package placement

import (
	"context"
	"encoding/json"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fakeAPIWithRevision is a fake API server that also serves the ControllerRevision of the previous pod template.
type fakeAPIWithRevision struct {
	fakeAPI
	previous *appsv1.StatefulSet
}

func (r fakeAPIWithRevision) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	data, err := json.Marshal(r.previous)
	object.(*appsv1.ControllerRevision).Data.Raw = data
	return err
}

// The quota estimate accounts for a webhook that changes resource requests. The template requests 1Gi, and the webhook has
// changed that for each of three routers.
func TestEstimateFollowsAWebhook(t *testing.T) {
	memory := func(amount string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(amount)}
	}
	requesting := func(amount string) corev1.PodSpec {
		return corev1.PodSpec{Containers: []corev1.Container{{Name: "router", Resources: corev1.ResourceRequirements{Requests: memory(amount)}}}}
	}
	for name, test := range map[string]struct {
		admitted, next, used, hard string
		held                       bool
	}{
		"a lowered request and a full quota":       {"100Mi", "1Gi", "300Mi", "300Mi", false},
		"a lowered request and an exceeded quota":  {"100Mi", "1Gi", "300Mi", "299Mi", true},
		"a lowered request that the update raises": {"100Mi", "2Gi", "300Mi", "1Gi", true},
		"a raised request and a full quota":        {"2Gi", "1Gi", "6Gi", "6Gi", false},
		"a raised request and an exceeded quota":   {"2Gi", "1Gi", "6Gi", "5Gi", true},
	} {
		router := &corev1.Pod{Spec: requesting(test.admitted)}
		router.Labels = map[string]string{appsv1.StatefulSetRevisionLabel: "previous"}
		quota := corev1.ResourceQuota{
			Spec:   corev1.ResourceQuotaSpec{Hard: memory(test.hard)},
			Status: corev1.ResourceQuotaStatus{Used: memory(test.used)},
		}
		api := fakeAPIWithRevision{quotas: []corev1.ResourceQuota{quota}, previous: setWith(requesting("1Gi"))}
		obstacle, err := UpdateObstacle(t.Context(), api, setWith(requesting(test.next)), router, nil)
		if held := obstacle.Message != ""; err != nil || held != test.held {
			t.Errorf("%s: UpdateObstacle = %q, %v; want an obstacle: %t", name, obstacle.Message, err, test.held)
		}
	}
}
