package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// The test follows a new WampCluster until its procedures have callees. It checks the owned objects, the published snapshot,
// the pod annotation that refreshes the volumes, and the columns of kubectl get.
func TestFromClusterToCallees(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	realm := fx.realm("realm1", "realm1", "demo")
	primary := fx.procedure("primary", "com.example.primary", "demo", v1alpha1.InvokeFirst)
	rotate := fx.procedure("rotate", "com.example.rotate", "demo", v1alpha1.InvokeRoundRobin)
	fx.create(primary, realm, cluster, rotate) // the order of creation must not matter

	for _, o := range []client.Object{
		&appsv1.StatefulSet{ObjectMeta: fx.meta("demo")},
		&corev1.Service{ObjectMeta: fx.meta("demo")},
		&corev1.Service{ObjectMeta: fx.meta("demo-headless")},
		&corev1.Service{ObjectMeta: fx.meta("demo-peers")},
		&corev1.ConfigMap{ObjectMeta: fx.meta("demo-config")},
		&corev1.ConfigMap{ObjectMeta: fx.meta("demo-snapshot")},
		&corev1.Secret{ObjectMeta: fx.meta("demo-gossip")},
		&corev1.Secret{ObjectMeta: fx.meta("demo-admin")},
		&corev1.ServiceAccount{ObjectMeta: fx.meta("demo-router")},
		&policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("demo")},
		&networkingv1.NetworkPolicy{ObjectMeta: fx.meta("demo-router")},
	} {
		fx.Eventually(func() error { return admin.Get(fx.ctx, client.ObjectKeyFromObject(o), o) }).Should(Succeed())
		fx.Expect(metav1.IsControlledBy(o, cluster)).To(BeTrue(), "%T %s has no owner that the garbage collector follows", o, o.GetName())
	}

	fx.Eventually(fx.condition(primary, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.Expect(primary.Status.ObservedGeneration).To(Equal(primary.Generation))
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "NoRouters"))

	fx.startPods("demo", 3)
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	pod := &corev1.Pod{}
	fx.Eventually(func() map[string]string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-1"), pod)).To(Succeed())
		return pod.Annotations
	}).Should(HaveKeyWithValue(resource.AnnotationSnapshot, HavePrefix(fx.snapshot("demo"))))

	fx.Eventually(fx.served("demo", 3, primary, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Expect(cluster.Status.Replicas).To(BeEquivalentTo(3))
	fx.Expect(cluster.Status.ReadyReplicas).To(BeEquivalentTo(3))
	fx.Expect(cluster.Status.Procedures).To(BeEquivalentTo(2))
	fx.Expect(cluster.Status.Realms).To(BeEquivalentTo(1))
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "NoCallee"))
	fx.Expect(primary.Status.ActiveCallee).To(Equal("none"))

	for _, name := range []string{"demo-0", "demo-1", "demo-2"} {
		fx.routers.of(name).register(callees("com.example.primary", v1alpha1.InvokeFirst, "demo-2", "demo-0"))
		fx.routers.of(name).register(callees("com.example.rotate", v1alpha1.InvokeRoundRobin, "demo-0", "demo-1", "demo-2"))
	}
	fx.Eventually(fx.active(primary)).Should(Equal("demo-2/100"))
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	// Wait for all callees, because each router reports its callee separately.
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key(primary.Name), primary)).To(Succeed())
		return primary.Status.Callees
	}).Should(BeEquivalentTo(2))
	fx.Expect(primary.Status.Registration).To(BeEquivalentTo(4711))
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionRedundant)).Should(be(metav1.ConditionTrue, "StandbysThere"))
	fx.Eventually(fx.condition(rotate, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Eventually(fx.active(rotate)).Should(Equal("all"))

	// When the active callee's router is gone, the standby becomes active.
	for _, name := range []string{"demo-0", "demo-1"} {
		p := callees("com.example.primary", v1alpha1.InvokeFirst, "demo-2", "demo-0")
		p.Callees = p.Callees[1:]
		fx.routers.of(name).register(p)
	}
	fx.routers.of("demo-2").setSilent(true)
	fx.deletePod("demo-2")
	fx.Eventually(fx.active(primary)).Should(Equal("demo-0/101"))
	fx.Eventually(fx.condition(primary, v1alpha1.ConditionRedundant)).Should(be(metav1.ConditionFalse, "StandbyMissing"))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "RollingOut"))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
}
