package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The NetworkPolicy is created and deleted according to its mode, follows the spec, and is restored after a deletion.
func TestNetworkPolicy(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	policy := &networkingv1.NetworkPolicy{}
	there := func() error { return admin.Get(fx.ctx, fx.key("demo-router"), policy) }
	gone := WithTransform(apierrors.IsNotFound, BeTrue())
	fx.Eventually(there).Should(Succeed())
	fx.Expect(metav1.IsControlledBy(policy, cluster)).To(BeTrue())

	fx.patch(cluster, `{"spec":{"networkPolicy":{"clients":[{"ipBlock":{"cidr":"10.0.0.0/8"}}]}}}`)
	clients := func() []networkingv1.NetworkPolicyPeer {
		fx.Expect(there()).To(Succeed())
		return policy.Spec.Ingress[2].From
	}
	fx.Eventually(clients).Should(Equal([]networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: "10.0.0.0/8"}}}))

	// A manual edit that opens the policy is reverted.
	fx.patch(policy, `{"spec":{"ingress":[{}]}}`)
	fx.Eventually(func() int { fx.Expect(there()).To(Succeed()); return len(policy.Spec.Ingress) }).Should(Equal(3))
	fx.Expect(admin.Delete(fx.ctx, policy)).To(Succeed())
	fx.Eventually(there).Should(Succeed())

	fx.patch(cluster, `{"spec":{"networkPolicy":{"mode":"None"}}}`)
	fx.Eventually(there).Should(gone)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.patch(cluster, `{"spec":{"networkPolicy":{"mode":"Managed"}}}`)
	fx.Eventually(there).Should(Succeed())
}

// With mode None, a foreign NetworkPolicy is left alone, even if it has the name that the operator would use.
func TestNetworkPolicyOfSomebodyElse(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	mine := &networkingv1.NetworkPolicy{ObjectMeta: fx.meta("demo-router")}
	cluster := fx.cluster("demo", 0)
	cluster.Spec.NetworkPolicy.Mode = v1alpha1.NetworkPolicyNone
	fx.create(mine, cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-router"), mine)).To(Succeed())

	fx.patch(cluster, `{"spec":{"networkPolicy":{"mode":"Managed"}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "NameTaken"), HaveField("Message", ContainSubstring("NetworkPolicy "+fx.namespace+"/demo-router"))))
}

// The CRD does not validate NetworkPolicy peers, so the status quotes the API server's error for an invalid one.
func TestNetworkPolicyThatIsRefused(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: "10.0.0.0/99"}}}
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring("10.0.0.0/99"))))
}

// The policy has address blocks only while the routers are in an ambient mesh.
func TestNetworkPolicyFollowsTheMesh(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.resync = time.Hour
	fx.startOperator()
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	policy := func() (string, error) {
		var stored networkingv1.NetworkPolicy
		err := admin.Get(fx.ctx, fx.key("demo-router"), &stored)
		return stored.Spec.String(), err
	}
	mesh := And(ContainSubstring("fd16:"), ContainSubstring("15008"))
	noMesh := Not(Or(ContainSubstring("CIDR"), ContainSubstring("15008")))
	fx.Eventually(policy).Should(noMesh)
	fx.patch(&corev1.Namespace{Name: fx.namespace}, `{"metadata":{"labels":{"istio.io/dataplane-mode":"ambient"}}}`)
	fx.Eventually(policy).Should(mesh)
	fx.patch(cluster, `{"spec":{"pod":{"labels":{"istio.io/dataplane-mode":"none"}}}}`)
	fx.Eventually(policy).Should(noMesh)
}
