package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The letters are those of partitioned.
func TestRedundantCountsLivingRouters(t *testing.T) {
	terminate := func(s *scope, _ map[string]*corev1.Node) { s.pods[2].DeletionTimestamp = new(metav1.NewTime(s.now)) }
	for _, test := range []struct {
		name, routers string
		change        func(*scope, map[string]*corev1.Node)
		want          string
	}{
		{"all serve", "SSS", nil, "True Spread"},
		{"a router is marked as lost", "SSx", nil, "False RoutersDown"},
		{"Kubernetes has marked the pod of a lost node", "SSD", nil, "False RoutersDown"},
		{"the pod of a lost node terminates", "SSD", terminate, "False RoutersDown"},
		{"a node is lost, and its pod still ready", "SSr", func(_ *scope, nodes map[string]*corev1.Node) {
			nodes["node2"].Status.Conditions[0].Status = corev1.ConditionUnknown
		}, "False RoutersDown"},
		{"five routers can lose another", "SSSSD", nil, "True Spread"},
		{"five routers cannot lose a node with two", "SSSSD", func(s *scope, _ map[string]*corev1.Node) { s.pods[1].Spec.NodeName = "node0" }, "False RoutersDown"},
		{"an update stops a router", "SSS", terminate, "Unknown NotScheduled"},
		{"an update starts a router", "SSu", func(s *scope, _ map[string]*corev1.Node) { s.pods[2].CreationTimestamp = metav1.NewTime(s.now) }, "True Spread"},
		{"a router has not been ready for long", "SSu", nil, "False RoutersDown"},
	} {
		s := partitioned(test.routers)
		size := len(test.routers)
		s.cluster = &v1alpha1.WampCluster{Spec: v1alpha1.WampClusterSpec{Replicas: new(int32(size))}}
		s.scalingStep.Size = size
		s.memory.scale.largestSizeInUse = size
		nodes := map[string]*corev1.Node{}
		for i := range s.pods {
			ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}
			nodes[s.pods[i].Spec.NodeName] = &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{ready}}}
		}
		if test.change != nil {
			test.change(s, nodes)
		}
		var placed []*corev1.Pod
		for i := range s.pods {
			if s.pods[i].DeletionTimestamp == nil {
				placed = append(placed, &s.pods[i])
			}
		}
		(&Reconciler{}).assessSpread(t.Context(), s, placed, nodes)
		if got := string(s.redundant.Status) + " " + s.redundant.Reason; got != test.want {
			t.Errorf("%s: Redundant is %+v, want %s", test.name, s.redundant, test.want)
		}
	}
}
