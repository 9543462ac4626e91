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

func TestStatusNamesTheMemoryLimitAfterAnOOMKill(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.defaultMemoryLimit(defaultLimit)
	cluster := w.cluster("demo", 1)
	w.create(cluster)
	w.startPods("demo", 1)
	w.Eventually(w.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	killedAgo := func(ago time.Duration) {
		w.Eventually(func(g Gomega) {
			pod := &corev1.Pod{}
			g.Expect(admin.Get(w.ctx, w.key("demo-0"), pod)).To(Succeed())
			end := &corev1.ContainerStateTerminated{Reason: "OOMKilled", FinishedAt: metav1.NewTime(time.Now().Add(-ago))}
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "router", RestartCount: 1, LastTerminationState: corev1.ContainerState{Terminated: end}}}
			g.Expect(admin.Status().Update(w.ctx, pod)).To(Succeed())
		}).Should(Succeed())
	}
	sufficient := w.condition(cluster, v1alpha1.ConditionResourcesSufficient)
	namesLimit := ContainSubstring("memory limit of 256Mi")

	killedAgo(0)
	w.Eventually(sufficient).Should(And(be(metav1.ConditionFalse, "OutOfMemory"), HaveField("Message", namesLimit)))
	w.Eventually(func() []string { return w.notes(cluster, "OutOfMemory") }).Should(ContainElement(namesLimit))
	w.Expect(w.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))

	killedAgo(10*time.Minute - 2*time.Second)
	w.Eventually(sufficient).Should(be(metav1.ConditionTrue, "NoShortage"))
}
