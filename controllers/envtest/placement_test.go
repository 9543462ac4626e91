package envtest

import (
	"maps"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// node creates a ready node. Nodes are cluster-scoped, so the node's name and its label "test" contain the world's namespace.
func (w *world) node(name string) *corev1.Node {
	w.t.Helper()
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: w.namespace + "-" + name, Labels: map[string]string{"test": w.namespace}},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
	node.Status.Allocatable = corev1.ResourceList{"cpu": resource.MustParse("1"), "memory": resource.MustParse("1Gi"), "pods": resource.MustParse("10")}
	w.create(node)
	w.patch(node, `{"spec":{"taints":null}}`) // the API server taints a new node as not ready
	return node
}

// crowded starts a cluster with partitionPolicy Majority whose routers demo-1 and demo-2 share a node. While spreads
// is set, a new demo-2 starts on a third node, which crowded does not create.
func (w *world) crowded(spreads *atomic.Bool) *v1alpha1.WampCluster {
	w.node("a")
	w.node("b")
	w.nodeOf = func(pod string) string {
		switch {
		case pod == "demo-0":
			return w.namespace + "-a"
		case pod == "demo-2" && spreads.Load():
			return w.namespace + "-c"
		}
		return w.namespace + "-b"
	}
	w.startKubernetes()
	cluster := w.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionMajority
	cluster.Spec.PlacementRepair = v1alpha1.PlacementRepairNone
	cluster.Spec.Pod.NodeSelector = map[string]string{"test": w.namespace}
	w.create(cluster)
	w.ready(cluster)
	return cluster
}

func TestPlacementIsRepaired(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	var spreads atomic.Bool
	cluster := w.crowded(&spreads)
	redundant := w.condition(cluster, v1alpha1.ConditionRedundant)
	w.Eventually(redundant).Should(And(be(metav1.ConditionFalse, "MajorityOnOneNode"),
		HaveField("Message", And(ContainSubstring("node "+w.namespace+"-b"), ContainSubstring("need 3 nodes")))))
	w.Eventually(w.shown("demo")).Should(HaveKeyWithValue("wamp_operator_cluster_condition Redundant", 0.0))
	before, _ := w.pods("demo", 3)

	large := w.calleePod("large", w.namespace+"-c")
	large.Spec.Containers[0].Resources.Requests = corev1.ResourceList{"cpu": resource.MustParse("1")}
	w.create(large)
	w.node("c")
	w.Eventually(redundant).Should(HaveField("Message", ContainSubstring("make room on node "+w.namespace+"-c")))
	w.deletePod("large")
	w.Eventually(redundant).Should(HaveField("Message", ContainSubstring("spec.placementRepair")))
	spreads.Store(true)
	w.patch(cluster, `{"spec":{"placementRepair":null}}`)
	w.Eventually(redundant).Should(be(metav1.ConditionTrue, "Spread"))
	after, _ := w.pods("demo", 3)
	w.Expect(after["demo-2"]).NotTo(Equal(before["demo-2"]))
	before["demo-2"] = after["demo-2"]
	w.Expect(maps.Equal(before, after)).To(BeTrue(), "one router is replaced")
	w.Eventually(func() []string { return w.notes(cluster, "MovingRouter") }).Should(ConsistOf(ContainSubstring("demo-2")))
}

// If the scheduler puts a moved router back on the same node, the next repair is delayed. The backoff survives an operator restart.
func TestRepairsBackOff(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.crowded(&atomic.Bool{})
	w.node("c")
	w.patch(cluster, `{"spec":{"placementRepair":"Auto"}}`)
	redundant := w.condition(cluster, v1alpha1.ConditionRedundant)
	w.Eventually(redundant).Should(HaveField("Message", ContainSubstring("tries again when the nodes change")))
	w.node("d")
	w.Eventually(redundant).Should(HaveField("Message", ContainSubstring("replaces demo-2 after")))

	w.stop()
	w.patch(w.set("demo")(), `{"metadata":{"annotations":{"wamp-operator.io/placement-repairs":"{\"repairs\":6}"}}}`)
	w.startOperator()
	w.Eventually(redundant).Should(HaveField("Message", ContainSubstring("has given up")))
}

func TestAllRoutersOnOneNodeAreNotRedundant(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.node("a")
	w.nodeOf = func(string) string { return w.namespace + "-a" }
	w.startKubernetes()
	cluster := w.cluster("demo", 2)
	cluster.Spec.Pod.NodeSelector = map[string]string{"test": w.namespace}
	w.create(cluster)
	w.ready(cluster)
	redundant := w.condition(cluster, v1alpha1.ConditionRedundant)
	w.Eventually(redundant).Should(be(metav1.ConditionTrue, "NoMajorityNeeded"))
	w.node("b")
	w.Eventually(redundant).Should(And(be(metav1.ConditionFalse, "AllOnOneNode"), HaveField("Message", ContainSubstring("delete pod demo-1"))))
}

// A StatefulSet from an earlier release gets the default zone anti-affinity only together with a new image.
func TestZoneSpreadComesWithTheImage(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	w.create(cluster)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	affinity := func() *corev1.Affinity { return w.set("demo")().Spec.Template.Spec.Affinity }
	byZone := HaveField("PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution",
		ContainElement(HaveField("PodAffinityTerm.TopologyKey", corev1.LabelTopologyZone)))
	w.Expect(affinity()).To(byZone)

	w.stop()
	w.asOfAnEarlierRelease("demo")
	w.patch(w.set("demo")(), `{"spec":{"template":{"spec":{"affinity":null}}}}`)
	w.patch(cluster, `{"spec":{"replicas":1}}`)
	w.startOperator()
	w.Eventually(func() int32 { return *w.set("demo")().Spec.Replicas }).Should(BeEquivalentTo(1))
	w.Expect(affinity()).To(BeNil())
	w.patch(cluster, `{"spec":{"image":"example.com/wamp-router:next"}}`)
	w.Eventually(affinity).Should(And(Not(BeNil()), byZone))
}

// The status names the node whose loss cost the majority. The pods on that node stay ready, and no router in a majority can
// confirm their loss. Until Kubernetes marks the node as lost, the operator cannot rule out that it is partitioned itself.
func TestLostMajorityNamesTheNode(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.nodeOf = func(pod string) string {
		return map[string]string{"demo-0": "kept", "demo-1": "dead", "demo-2": "dead"}[pod]
	}
	cluster := w.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionMajority
	w.create(cluster)
	w.startPods("demo", 3)
	w.Eventually(w.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	w.routers.of("demo-1").setSilent(true)
	w.routers.of("demo-2").setSilent(true)
	w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) {
		s.Members = []string{"demo-0"}
		s.Minority = true
		s.Ready = false
	})
	w.setPodReady("demo-0", corev1.ConditionFalse, "ContainersNotReady")
	bothSides := HaveField("Message", And(
		ContainSubstring("demo-1 on node dead, demo-2 on node dead"), ContainSubstring("demo-0 on node kept"), Not(ContainSubstring("taint"))))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionAvailable)).Should(And(be(metav1.ConditionUnknown, "RouterUnreachable"), bothSides))
	w.Expect(w.condition(cluster, v1alpha1.ConditionReady)()).To(And(be(metav1.ConditionFalse, "RouterLost"), bothSides))
	w.Expect(w.shown("demo")()).To(HaveKeyWithValue("wamp_operator_cluster_condition Available", 0.0), "the metric must show the outage at once")

	w.setPodReady("demo-1", corev1.ConditionFalse, "")
	w.setPodReady("demo-2", corev1.ConditionFalse, "")
	w.Eventually(w.condition(cluster, v1alpha1.ConditionAvailable)).Should(be(metav1.ConditionFalse, "NoRouterReady"))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "RouterLost"), HaveField("Message", And(
		ContainSubstring("demo-1 on node dead, demo-2 on node dead"), ContainSubstring("kubectl taint node dead"),
		ContainSubstring("refuse registrations"), Not(ContainSubstring("7946"))))))
}
