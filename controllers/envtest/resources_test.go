package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestStatusNamesALowCPULimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	w.create(cluster)
	w.startPods("demo", 1)
	sufficient := w.served("demo", 1, cluster, v1alpha1.ConditionResourcesSufficient)
	w.Eventually(w.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.CPUShortage = "its CPU limit of 100m throttled it" })
	w.Eventually(sufficient).Should(And(be(metav1.ConditionFalse, "CPULimitTooLow"),
		HaveField("Message", And(ContainSubstring("demo-0: its CPU limit of 100m"), ContainSubstring("limits.cpu")))))
	w.Expect(w.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))
	w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.CPUShortage = "" })
	w.Eventually(sufficient).Should(be(metav1.ConditionTrue, "NoShortage"))
}
