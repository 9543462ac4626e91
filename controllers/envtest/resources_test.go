package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestStatusNamesALowCPULimit(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.startPods("demo", 1)
	sufficient := fx.served("demo", 1, cluster, v1alpha1.ConditionResourcesSufficient)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.CPUShortage = "its CPU limit of 100m throttled it" })
	fx.Eventually(sufficient).Should(And(be(metav1.ConditionFalse, "CPULimitTooLow"),
		HaveField("Message", And(ContainSubstring("demo-0: its CPU limit of 100m"), ContainSubstring("limits.cpu")))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.CPUShortage = "" })
	fx.Eventually(sufficient).Should(be(metav1.ConditionTrue, "NoShortage"))
}

func TestStatusNamesTheMemoryLimitAfterAnOOMKill(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.defaultMemoryLimit(defaultLimit)
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	killedAgo := func(ago time.Duration) {
		fx.Eventually(func(g Gomega) {
			pod := &corev1.Pod{}
			g.Expect(admin.Get(fx.ctx, fx.key("demo-0"), pod)).To(Succeed())
			end := &corev1.ContainerStateTerminated{Reason: "OOMKilled", FinishedAt: metav1.NewTime(time.Now().Add(-ago))}
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "router", RestartCount: 1, LastTerminationState: corev1.ContainerState{Terminated: end}}}
			g.Expect(admin.Status().Update(fx.ctx, pod)).To(Succeed())
		}).Should(Succeed())
	}
	sufficient := fx.condition(cluster, v1alpha1.ConditionResourcesSufficient)
	namesLimit := ContainSubstring("memory limit of 256Mi")

	killedAgo(0)
	fx.Eventually(sufficient).Should(And(be(metav1.ConditionFalse, "OutOfMemory"), HaveField("Message", namesLimit)))
	fx.Eventually(func() []string { return fx.notes(cluster, "OutOfMemory") }).Should(ContainElement(namesLimit))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))

	killedAgo(10*time.Minute - 2*time.Second)
	fx.Eventually(sufficient).Should(be(metav1.ConditionTrue, "NoShortage"))
}
