package cluster

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// A terminating pod on a lost node does not block an update to a corrected template. Here demo-2 is terminating and demo-0 crashes.
func TestPodOnALostNodeDoesNotHoldACorrectedTemplate(t *testing.T) {
	crashing := rolloutPod{name: "demo-1", outdated: true, hasRun: true}
	for name, test := range map[string]struct {
		// sinceDeadline is the time since the end of demo-2's grace period.
		sinceDeadline time.Duration
		second        rolloutPod
		// removed is the pod that the operator must delete, or "".
		removed string
	}{
		"demo-2 may still be draining":   {-time.Second, crashing, ""},
		"the node of demo-2 is lost":     {time.Minute, crashing, "demo-1"},
		"demo-1 is already terminating":  {time.Minute, rolloutPod{name: "demo-1", outdated: true, stopping: true}, ""},
		"the new demo-1 has not started": {time.Minute, rolloutPod{name: "demo-1"}, ""},
		"the new demo-1 is ready":        {time.Minute, rolloutPod{name: "demo-1", ready: true}, "demo-0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &scope{name: types.NamespacedName{Name: "demo"}, now: time.Unix(1e9, 0)}
			set := &appsv1.StatefulSet{}
			set.Spec.Replicas = new(int32(3))
			set.Spec.Template.Spec.Containers = []corev1.Container{{}}
			set.Status.UpdateRevision = "corrected"
			deadline := metav1.NewTime(s.now.Add(-test.sinceDeadline))
			terminating := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "demo-2", DeletionTimestamp: &deadline}}

			got := decide(rolloutView{desired: 3, pods: []rolloutPod{
				{name: "demo-0", outdated: true, hasRun: true}, test.second, rolloutPodOf(s, set, terminating, false),
			}})
			removed := ""
			if got.action != actionWait {
				removed = got.pod
			}
			if removed != test.removed {
				t.Errorf("the operator stops pod %q, want %q; the decision is %+v", removed, test.removed, got)
			}
		})
	}
}
