package envtest

import (
	"fmt"
	"net/http"
	"testing"

	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A router on a dead node is removed from the Service even if the leading operator is gone too. The next leader's status names
// the node and the remedy, even after the pod was evicted. A router that returns is added to the Service again.
func TestLostRouter(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := w.cluster("demo", 3)
	w.create(cluster)
	w.startPods("demo", 3)
	w.Eventually(w.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.stop()

	w.create(&coordinationv1.Lease{ObjectMeta: w.meta(controllers.LeaseName), Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new("the leader on the dead node"), LeaseDurationSeconds: new(int32(3600)), RenewTime: new(metav1.NowMicro()),
	}})
	w.standby = true
	w.startOperator()
	w.loseRouter("demo-2", "demo-0", "demo-1")
	w.Eventually(w.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
	w.stop()

	w.standby = false
	w.startOperator()
	namesNode := HaveField("Message", And(ContainSubstring("demo-2 on node node-of-demo-2"), ContainSubstring("kubectl taint node node-of-demo-2")))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "RouterLost"), namesNode))

	w.routers.of("demo-2").setFrozen(false)
	for i := range 3 {
		w.routers.of(fmt.Sprintf("demo-%d", i)).report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	}
	w.Eventually(w.readyPods("demo", 3)).Should(HaveLen(3))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	w.loseRouter("demo-2", "demo-0", "demo-1")
	w.Eventually(w.readyPods("demo", 3)).Should(HaveLen(2))
	w.Expect(admin.Delete(w.ctx, &corev1.Pod{ObjectMeta: w.meta("demo-2")})).To(Succeed())
	w.Eventually(func() int32 {
		w.Expect(admin.Get(w.ctx, w.key("demo"), cluster)).To(Succeed())
		return cluster.Status.Replicas
	}).Should(BeEquivalentTo(2))
	w.Expect(w.condition(cluster, v1alpha1.ConditionReady)()).To(And(be(metav1.ConditionFalse, "RouterLost"), namesNode))
	w.Expect(w.condition(cluster, v1alpha1.ConditionProgressing)()).To(be(metav1.ConditionTrue, "RouterLost"))
}

// An operator that is partitioned together with one router marks the other routers as not ready only once. After their kubelets
// have undone the mark, neither that operator nor its successor marks them again until the routers have reconnected.
func TestCutOffOperatorMarksOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := w.cluster("demo", 3)
	w.create(cluster)
	w.startPods("demo", 3)
	w.Eventually(w.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	healthy := []string{"demo-1", "demo-2"}
	cut := func() {
		for _, name := range healthy {
			w.routers.of(name).setFrozen(true)
		}
		w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0"} })
		w.Eventually(w.readyPods("demo", 3)).Should(Equal([]string{"demo-0"}))
	}

	cut()
	for _, name := range healthy {
		w.setPodReady(name, corev1.ConditionTrue, "")
	}
	w.stop()
	w.startOperator()
	w.Consistently(w.readyPods("demo", 3), "2s").Should(HaveLen(3))

	w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	for _, name := range healthy {
		w.routers.of(name).setFrozen(false)
	}
	for _, name := range healthy {
		w.Eventually(func() ([]corev1.PodCondition, error) {
			pod := &corev1.Pod{}
			err := admin.Get(w.ctx, w.key(name), pod)
			return pod.Status.Conditions, err
		}).ShouldNot(ContainElement(HaveField("Type", BeEquivalentTo("wamp-operator.io/was-unreachable"))))
	}
	cut()
}

// setPodReady writes the condition Ready of a pod, as a kubelet or the node lifecycle controller does.
func (w *world) setPodReady(name string, status corev1.ConditionStatus, reason string) {
	w.t.Helper()
	patch := fmt.Appendf(nil, `{"status":{"conditions":[{"type":"Ready","status":%q,"reason":%q}]}}`, status, reason)
	w.Expect(admin.Status().Patch(w.ctx, &corev1.Pod{ObjectMeta: w.meta(name)}, client.RawPatch(types.StrategicMergePatchType, patch))).To(Succeed())
}

// loseRouter makes a router answer no request, and the survivors drop it from their members.
func (w *world) loseRouter(name string, survivors ...string) {
	w.routers.of(name).setFrozen(true)
	for _, survivor := range survivors {
		w.routers.of(survivor).report(func(s *v1alpha1.RouterReplicaState) { s.Members = survivors })
	}
}

// readyPods polls the names of the ready router pods, which are the endpoints of the Service.
func (w *world) readyPods(cluster string, replicas int) func() []string {
	return func() []string {
		var names []string
		for i := range replicas {
			pod := &corev1.Pod{}
			w.Expect(admin.Get(w.ctx, w.key(fmt.Sprintf("%s-%d", cluster, i)), pod)).To(Succeed())
			for _, c := range pod.Status.Conditions {
				if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
					names = append(names, pod.Name)
				}
			}
		}
		return names
	}
}

func TestLostRouterLeavesTheServiceWhileAdmissionRefusesPods(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.refuse(errForbidden, func(request *http.Request) bool {
		return request.Method == http.MethodPatch && resourceOf(request.URL.Path) == "pods"
	})
	w.startOperator()
	w.nodeOf = func(pod string) string { return "node-of-" + pod }
	w.create(w.cluster("demo", 3))
	w.startPods("demo", 3)
	w.loseRouter("demo-2", "demo-0", "demo-1")
	w.Eventually(w.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
	var pods corev1.PodList
	w.Expect(admin.List(w.ctx, &pods, client.InNamespace(w.namespace))).To(Succeed())
	w.Expect(pods.Items).To(ContainElement(HaveField("Annotations", HaveKey("wamp-operator.io/witness-of"))))
}

// The operator still reaches its routers if the admin token ends in a line feed. Routers ignore white space around their token.
func TestAdminTokenWithALineFeed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := w.cluster("demo", 3)
	w.create(cluster)
	w.startPods("demo", 3)
	w.stop()
	secret := &corev1.Secret{}
	w.Expect(admin.Get(w.ctx, w.key(resource.AdminSecretName("demo")), secret)).To(Succeed())
	secret.Data[resource.AdminToken] = append(secret.Data[resource.AdminToken], '\n')
	w.Expect(admin.Update(w.ctx, secret)).To(Succeed())
	w.startOperator()
	w.Eventually(w.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.loseRouter("demo-2", "demo-0", "demo-1")
	w.Eventually(w.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
}
