package envtest

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// With partitionPolicy Majority, the snapshot has the number of routers, including those that have yet to be stopped. A
// condition names the routers in a minority. None of this restarts a pod.
func TestMajority(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionAllSides
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.startPods("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	template, snapshot := fx.template("demo"), fx.snapshot("demo")

	// This function returns the WampCluster's spec as it is published in the snapshot.
	published := func() string {
		cm := &corev1.ConfigMap{}
		fx.Expect(admin.Get(fx.ctx, fx.key(resource.SnapshotName("demo", 0)), cm)).To(Succeed())
		for part := range strings.SplitSeq(cm.Data[resource.SnapshotFile], "---\n") {
			if strings.Contains(part, "kind: WampCluster\n") {
				_, spec, _ := strings.Cut(part, "spec:\n")
				return spec
			}
		}
		return ""
	}
	fx.Expect(published()).To(BeEmpty())
	fx.patch(cluster, `{"spec":{"partitionPolicy":"Majority"}}`)
	fx.Eventually(published).Should(Equal("  partitionPolicy: Majority\n  replicas: 3\n"))
	fx.patch(cluster, `{"spec":{"replicas":2}}`)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionProgressing)).Should(
		And(be(metav1.ConditionTrue, "RollingOut"), HaveField("Message", ContainSubstring("being stopped"))))
	fx.Expect(published()).To(ContainSubstring("replicas: 3"), "the third router still counts")
	fx.deletePod("demo-2")
	fx.Eventually(published).Should(ContainSubstring("replicas: 2"))
	fx.Eventually(fx.served("demo", 2, cluster, v1alpha1.ConditionReady)).ShouldNot(HaveField("Reason", "Pending"))

	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Minority, s.Ready = true, false })
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionConsistent)).Should(And(be(metav1.ConditionFalse, "Minority"),
		HaveField("Message", HavePrefix("1 of 2 routers cannot reach the majority: demo-1."))))
	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Minority, s.Ready = false, true })
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionConsistent)).ShouldNot(HaveField("Reason", "Minority"))

	fx.patch(cluster, `{"spec":{"replicas":3,"partitionPolicy":"AllSides"}}`)
	fx.Eventually(func() string { return fx.snapshot("demo") }).Should(Equal(snapshot), "without partitionPolicy Majority, the snapshot must be the original one")
	fx.Expect(fx.template("demo")).To(Equal(template))
}
