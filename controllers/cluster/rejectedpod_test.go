package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
)

// A pod that the kubelet rejects is named in Progressing at once, and makes the WampCluster Stalled after stallTimeout. The
// StatefulSet recreates that pod repeatedly, beside an old router or as the only pod.
func TestRejectedPodIsNamedAtOnceAndStallsLater(t *testing.T) {
	pod := func(name, revision string, status corev1.PodStatus) []corev1.Pod {
		return []corev1.Pod{{Name: name, Labels: map[string]string{appsv1.StatefulSetRevisionLabel: revision}, Status: status}}
	}
	running := corev1.PodStatus{Phase: corev1.PodRunning}
	rejected := pod("demo-0", "new", corev1.PodStatus{Phase: corev1.PodFailed, Reason: "SysctlForbidden", Message: "Pod was rejected: forbidden sysctl"})
	cycle := [][]corev1.Pod{rejected, nil, pod("demo-0", "new", corev1.PodStatus{Phase: corev1.PodPending})}
	for _, old := range [][]corev1.Pod{nil, pod("demo-1", "old", running)} {
		set := &appsv1.StatefulSet{}
		set.Spec.Replicas = new(int32(1 + len(old)))
		set.Status.UpdateRevision = "new"
		s := &scope{name: types.NamespacedName{Name: "demo"}, cluster: &v1alpha1.WampCluster{}, memory: &clusterState{}}
		for minute := range 7 {
			passed := time.Duration(minute) * time.Minute
			s.now = time.Unix(1000, 0).Add(passed)
			s.pods = slices.Concat(cycle[minute%len(cycle)], old)
			s.memory.rejectedPod = rejectedPodOf(s, set)
			s.decision = rollout.Decide(new(Reconciler).rolloutView(s, set))
			o := observation{desired: sizeOf(set), outdated: len(old), decision: s.decision, rejected: s.memory.rejectedPod}
			o.blocker = s.trackBlocker(findBlocker(s, len(old), nil))
			if !strings.Contains(progressing(o).Message, "SysctlForbidden") || stalled(o).IsTrue() != (passed >= stallTimeout) {
				t.Fatalf("after %s with %d old pods, Progressing is %+v and Stalled is %+v; want SysctlForbidden, and Stalled from %s on", passed, len(old), progressing(o), stalled(o), stallTimeout)
			}
		}

		corrected := set.DeepCopy()
		corrected.Status.UpdateRevision = "corrected"
		empty := set.DeepCopy()
		empty.Spec.Replicas = new(int32(0))
		if rejectedPodOf(s, corrected) != nil || rejectedPodOf(s, empty) != nil {
			t.Error("rejectedPodOf returns a pod after a new template or scaling to zero, want nil")
		}
		s.pods = pod("demo-0", "new", running)
		if rejectedPodOf(s, set) != nil {
			t.Error("rejectedPodOf returns a pod that has started since, want nil")
		}
	}
}
