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
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	w.create(cluster)
	policy := &networkingv1.NetworkPolicy{}
	there := func() error { return admin.Get(w.ctx, w.key("demo-router"), policy) }
	gone := WithTransform(apierrors.IsNotFound, BeTrue())
	w.Eventually(there).Should(Succeed())
	w.Expect(metav1.IsControlledBy(policy, cluster)).To(BeTrue())

	w.patch(cluster, `{"spec":{"networkPolicy":{"clients":[{"ipBlock":{"cidr":"10.0.0.0/8"}}]}}}`)
	clients := func() []networkingv1.NetworkPolicyPeer {
		w.Expect(there()).To(Succeed())
		return policy.Spec.Ingress[2].From
	}
	w.Eventually(clients).Should(Equal([]networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: "10.0.0.0/8"}}}))

	// A manual edit that opens the policy is reverted.
	w.patch(policy, `{"spec":{"ingress":[{}]}}`)
	w.Eventually(func() int { w.Expect(there()).To(Succeed()); return len(policy.Spec.Ingress) }).Should(Equal(3))
	w.Expect(admin.Delete(w.ctx, policy)).To(Succeed())
	w.Eventually(there).Should(Succeed())

	w.patch(cluster, `{"spec":{"networkPolicy":{"mode":"None"}}}`)
	w.Eventually(there).Should(gone)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	w.patch(cluster, `{"spec":{"networkPolicy":{"mode":"Managed"}}}`)
	w.Eventually(there).Should(Succeed())
}

// With mode None, a foreign NetworkPolicy is left alone, even if it has the name that the operator would use.
func TestNetworkPolicyOfSomebodyElse(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	mine := &networkingv1.NetworkPolicy{ObjectMeta: w.meta("demo-router")}
	cluster := w.cluster("demo", 0)
	cluster.Spec.NetworkPolicy.Mode = v1alpha1.NetworkPolicyNone
	w.create(mine, cluster)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	w.Expect(admin.Get(w.ctx, w.key("demo-router"), mine)).To(Succeed())

	w.patch(cluster, `{"spec":{"networkPolicy":{"mode":"Managed"}}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "NameTaken"), HaveField("Message", ContainSubstring("NetworkPolicy "+w.namespace+"/demo-router"))))
}

// The CRD does not validate NetworkPolicy peers, so the status quotes the API server's error for an invalid one.
func TestNetworkPolicyThatIsRefused(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	cluster.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: "10.0.0.0/99"}}}
	w.create(cluster)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring("10.0.0.0/99"))))
}

// The policy has address blocks only while the routers are in an ambient mesh.
func TestNetworkPolicyFollowsTheMesh(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.resync = time.Hour
	w.startOperator()
	cluster := w.cluster("demo", 0)
	w.create(cluster)
	policy := func() (string, error) {
		var stored networkingv1.NetworkPolicy
		err := admin.Get(w.ctx, w.key("demo-router"), &stored)
		return stored.Spec.String(), err
	}
	mesh := And(ContainSubstring("fd16:"), ContainSubstring("15008"))
	noMesh := Not(Or(ContainSubstring("CIDR"), ContainSubstring("15008")))
	w.Eventually(policy).Should(noMesh)
	w.patch(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.namespace}}, `{"metadata":{"labels":{"istio.io/dataplane-mode":"ambient"}}}`)
	w.Eventually(policy).Should(mesh)
	w.patch(cluster, `{"spec":{"pod":{"labels":{"istio.io/dataplane-mode":"none"}}}}`)
	w.Eventually(policy).Should(noMesh)
}
