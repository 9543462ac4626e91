package envtest

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// During scaling, a new router counts toward the majority only after it has joined, even across an operator restart.
func TestScalingWaitsForTheNewRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionMajority
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	snapshot := fx.snapshot("demo")
	size := func() int32 { return *fx.set("demo")().Spec.Replicas }

	fx.patch(cluster, `{"spec":{"replicas":6}}`)
	progressing := fx.condition(cluster, v1alpha1.ConditionProgressing)
	fx.Eventually(progressing).Should(HaveField("Message", MatchRegexp(`^Scaling to 6 routers.* among 3\. Router demo-3 counts when it has joined`)))
	fx.stop()
	fx.startOperator()
	fx.patch(cluster, `{"spec":{"replicas":5}}`)
	fx.Eventually(progressing).Should(HaveField("Message", HavePrefix("Scaling to 5 routers")))
	fx.Expect(size()).To(BeEquivalentTo(4))
	fx.Expect(fx.snapshot("demo")).To(Equal(snapshot))

	for _, name := range []string{"demo-0", "demo-1", "demo-2", "demo-3"} {
		fx.routers.of(name).report(func(s *v1alpha1.RouterReplicaState) {
			s.Members = strings.Fields("demo-0 demo-1 demo-2 demo-3")
			s.ListHash = "same"
		})
	}
	fx.startPod("demo", "demo-3")
	fx.Eventually(progressing).Should(HaveField("Message", ContainSubstring("among 4. Router demo-0 has yet to report")))
	fx.Expect(size()).To(BeEquivalentTo(4))
	fx.Eventually(fx.served("demo", 4, cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Message", ContainSubstring("demo-4 counts when")))
	fx.Eventually(size).Should(BeEquivalentTo(5))
}

// After scaling from two routers to one and then to three, the third router starts only when the first two report the latest snapshot.
// Their old snapshot also counts two routers, but is not enough: their kubelets may still deliver the snapshot in between, which counts
// one.
func TestCountThatWasTakenBackIsAwaitedAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionMajority
	fx.create(cluster)
	fx.startPods("demo", 2)
	fx.Eventually(fx.served("demo", 2, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	first := fx.snapshot("demo")
	template := fx.template("demo")
	size := func() int32 { return *fx.set("demo")().Spec.Replicas }
	progressing := fx.condition(cluster, v1alpha1.ConditionProgressing)

	fx.patch(cluster, `{"spec":{"replicas":1}}`)
	fx.Eventually(progressing).Should(HaveField("Message", ContainSubstring("among 1. Router demo-0 has yet to report")))
	fx.stop()
	fx.startOperator()
	fx.patch(cluster, `{"spec":{"replicas":3}}`)
	fx.Eventually(progressing).Should(HaveField("Message", ContainSubstring("among 2. Router demo-0 has yet to report")))
	fx.Expect(fx.snapshot("demo")).NotTo(Equal(first))
	fx.Expect(size()).To(BeEquivalentTo(2))

	fx.Eventually(fx.served("demo", 2, cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Message", ContainSubstring("demo-2 counts when")))
	fx.Expect(fx.template("demo")).To(Equal(template))
}
