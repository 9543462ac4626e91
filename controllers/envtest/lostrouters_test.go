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
	fx := newFixture(t)
	fx.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.stop()

	fx.create(&coordinationv1.Lease{ObjectMeta: fx.meta(controllers.LeaseName), Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new("the leader on the dead node"), LeaseDurationSeconds: new(int32(3600)), RenewTime: new(metav1.NowMicro()),
	}})
	fx.standby = true
	fx.startOperator()
	fx.loseRouter("demo-2", "demo-0", "demo-1")
	fx.Eventually(fx.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
	fx.stop()

	fx.standby = false
	fx.startOperator()
	namesNode := HaveField("Message", And(ContainSubstring("demo-2 on node node-of-demo-2"), ContainSubstring("kubectl taint node node-of-demo-2")))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "RouterLost"), namesNode))

	fx.routers.of("demo-2").setFrozen(false)
	for i := range 3 {
		fx.routers.of(fmt.Sprintf("demo-%d", i)).report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	}
	fx.Eventually(fx.readyPods("demo", 3)).Should(HaveLen(3))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	fx.loseRouter("demo-2", "demo-0", "demo-1")
	fx.Eventually(fx.readyPods("demo", 3)).Should(HaveLen(2))
	fx.Expect(admin.Delete(fx.ctx, &corev1.Pod{ObjectMeta: fx.meta("demo-2")})).To(Succeed())
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.Replicas
	}).Should(BeEquivalentTo(2))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(And(be(metav1.ConditionFalse, "RouterLost"), namesNode))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionProgressing)()).To(be(metav1.ConditionTrue, "RouterLost"))
}

// An operator that is partitioned together with one router marks the other routers as not ready only once. After their kubelets
// have undone the mark, neither that operator nor its successor marks them again until the routers have reconnected.
func TestCutOffOperatorMarksOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	healthy := []string{"demo-1", "demo-2"}
	cut := func() {
		for _, name := range healthy {
			fx.routers.of(name).setFrozen(true)
		}
		fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0"} })
		fx.Eventually(fx.readyPods("demo", 3)).Should(Equal([]string{"demo-0"}))
	}

	cut()
	for _, name := range healthy {
		fx.setPodReady(name, corev1.ConditionTrue, "")
	}
	fx.stop()
	fx.startOperator()
	fx.Consistently(fx.readyPods("demo", 3), "2s").Should(HaveLen(3))

	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	for _, name := range healthy {
		fx.routers.of(name).setFrozen(false)
	}
	for _, name := range healthy {
		fx.Eventually(func() ([]corev1.PodCondition, error) {
			pod := &corev1.Pod{}
			err := admin.Get(fx.ctx, fx.key(name), pod)
			return pod.Status.Conditions, err
		}).ShouldNot(ContainElement(HaveField("Type", BeEquivalentTo("wamp-operator.io/was-unreachable"))))
	}
	cut()
}

// setPodReady writes the condition Ready of a pod, as a kubelet or the node lifecycle controller does.
func (fx *fixture) setPodReady(name string, status corev1.ConditionStatus, reason string) {
	fx.t.Helper()
	patch := fmt.Appendf(nil, `{"status":{"conditions":[{"type":"Ready","status":%q,"reason":%q}]}}`, status, reason)
	fx.Expect(admin.Status().Patch(fx.ctx, &corev1.Pod{ObjectMeta: fx.meta(name)}, client.RawPatch(types.StrategicMergePatchType, patch))).To(Succeed())
}

// loseRouter makes a router answer no request, and the survivors drop it from their members.
func (fx *fixture) loseRouter(name string, survivors ...string) {
	fx.routers.of(name).setFrozen(true)
	for _, survivor := range survivors {
		fx.routers.of(survivor).report(func(s *v1alpha1.RouterReplicaState) { s.Members = survivors })
	}
}

// readyPods polls the names of the ready router pods, which are the endpoints of the Service.
func (fx *fixture) readyPods(cluster string, replicas int) func() []string {
	return func() []string {
		var names []string
		for i := range replicas {
			pod := &corev1.Pod{}
			fx.Expect(admin.Get(fx.ctx, fx.key(fmt.Sprintf("%s-%d", cluster, i)), pod)).To(Succeed())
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
	fx := newFixtureWithoutOperator(t)
	fx.refuse(errForbidden, func(request *http.Request) bool {
		return request.Method == http.MethodPatch && resourceOf(request.URL.Path) == "pods"
	})
	fx.startOperator()
	fx.nodeOf = func(pod string) string { return "node-of-" + pod }
	fx.create(fx.cluster("demo", 3))
	fx.startPods("demo", 3)
	fx.loseRouter("demo-2", "demo-0", "demo-1")
	fx.Eventually(fx.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
	var pods corev1.PodList
	fx.Expect(admin.List(fx.ctx, &pods, client.InNamespace(fx.namespace))).To(Succeed())
	fx.Expect(pods.Items).To(ContainElement(HaveField("Annotations", HaveKey("wamp-operator.io/witness-of"))))
}

// The operator still reaches its routers if the admin token ends in a line feed. Routers ignore white space around their token.
func TestAdminTokenWithALineFeed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.nodeOf = func(pod string) string { return "node-of-" + pod }
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.stop()
	secret := &corev1.Secret{}
	fx.Expect(admin.Get(fx.ctx, fx.key(resource.AdminSecretName("demo")), secret)).To(Succeed())
	secret.Data[resource.AdminToken] = append(secret.Data[resource.AdminToken], '\n')
	fx.Expect(admin.Update(fx.ctx, secret)).To(Succeed())
	fx.startOperator()
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.loseRouter("demo-2", "demo-0", "demo-1")
	fx.Eventually(fx.readyPods("demo", 3)).Should(Equal([]string{"demo-0", "demo-1"}))
}
