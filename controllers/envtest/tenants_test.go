package envtest

import (
	"bytes"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// An object that the API server admits but routers cannot load is refused until it is corrected. Other objects are still served.
func TestOffendersAreRefusedAlone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	realm := func(name, authID string) *v1alpha1.WampRealm {
		r := fx.realm(name, name, "demo")
		r.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
		r.Spec.Principals = []v1alpha1.Principal{{
			AuthID: authID, Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: v1alpha1.SecretKeyReference{Name: "people", Key: name}},
		}}
		return r
	}
	garbled, large := realm("garbled", "a\u009fb"), realm("large", "ben")
	people := &corev1.Secret{ObjectMeta: fx.meta("people"), Data: map[string][]byte{"shop": []byte("one"), "large": bytes.Repeat([]byte("x"), 780000)}}
	fx.create(people, garbled, large, realm("shop", "ann"), fx.cluster("demo", 1))
	fx.Eventually(fx.condition(garbled, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "Invalid"))
	fx.Eventually(fx.condition(large, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "TooLarge"))
	fx.Eventually(fx.credentials("demo", "people")).Should(HaveKeyWithValue("shop", "one"))

	people.Data["large"] = []byte("two")
	fx.Expect(admin.Update(fx.ctx, people)).To(Succeed())
	fx.Eventually(fx.condition(large, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A realm that the running routers cannot load is left out of the snapshot until those routers are replaced.
func TestRealmThatOlderRoutersRefuse(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster, shop, lab := fx.cluster("demo", 1), fx.realm("shop", "shop", "demo"), fx.realm("lab", "lab", "demo")
	lab.Spec.Dialect = v1alpha1.DialectCrossbar
	fx.create(shop, cluster)
	fx.Eventually(fx.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	report := func(problem string, fields ...v1alpha1.RouterRefusedField) {
		fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) {
			s.Documents.Error = problem
			s.Documents.RefusedFields = fields
		})
	}
	report("the snapshot is refused", v1alpha1.RouterRefusedField{Path: "spec.dialect", Unknown: true})
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "SnapshotRefused"))
	report("")
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	fx.create(lab)
	fx.Eventually(fx.condition(lab, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "Unsupported"))
	fx.Eventually(fx.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.patch(cluster, `{"spec":{"image":"example.com/wamp-router:next"}}`)
	fx.Eventually(fx.condition(lab, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A realm name passes to another namespace only after the routers have dropped the old realm. Otherwise the new owner would
// inherit its sessions and stored events.
func TestRealmOfAnotherNamespaceWaitsForRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	cluster, first, second := fx.cluster("demo", 1), fx.realm("orders", "orders", "demo"), fx.realm("orders", "orders", "demo")
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	second.Namespace, second.Spec.ClusterRef.Namespace = other, fx.namespace
	fx.create(first, cluster)
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, first, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))

	fx.Expect(admin.Delete(fx.ctx, first)).To(Succeed())
	fx.create(second)
	fx.Eventually(fx.condition(second, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "Conflict"), HaveField("Message", ContainSubstring("belonged to the namespace "+fx.namespace))))
	fx.Eventually(fx.served("demo", 1, second, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A realm is served without an authenticator of another namespace until its annotation names that namespace. The annotation
// changes no generation.
func TestAuthenticatorOfAnotherNamespaceNeedsTheAnnotation(t *testing.T) {
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	shop := fx.realm("shop", "shop", "demo")
	shop.Spec.Authenticators = []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{"ticket"}, Procedure: "login", Realm: "accounts"}}
	accounts := fx.realm("accounts", "accounts", "demo")
	accounts.Namespace = other
	accounts.Spec.ClusterRef.Namespace = fx.namespace
	accounts.Spec.AuthGrants = []v1alpha1.AuthGrant{{Procedure: "login", Namespaces: []string{"*"}}}
	fx.create(cluster, accounts, shop)
	fx.Eventually(fx.condition(shop, v1alpha1.ConditionResolvedRefs)).Should(And(
		be(metav1.ConditionFalse, "RefNotPermitted"), HaveField("Message", ContainSubstring("add "+other+"/accounts to the annotation"))))
	fx.Expect(fx.condition(shop, v1alpha1.ConditionAccepted)()).To(be(metav1.ConditionTrue, "Accepted"))

	fx.patch(shop, `{"metadata":{"annotations":{"wamp-operator.io/auth-realms":"`+other+`/accounts"}}}`)
	fx.Eventually(fx.condition(shop, v1alpha1.ConditionResolvedRefs)).Should(be(metav1.ConditionTrue, "Resolved"))
}

func TestQuantitiesThatCannotBeDecoded(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	first := &unstructured.Unstructured{}
	fx.Expect(first.UnmarshalJSON([]byte(`{"apiVersion": "wamp-operator.io/v1alpha1", "kind": "WampCluster", "metadata": {"name": "lab"},
		"spec": {"replicas": 0, "pod": {"resources": {"limits": {"cpu": "1e1.5"}}}}}`))).To(Succeed())
	first.SetNamespace(fx.namespace)
	lab, shop := fx.cluster("lab", 0), fx.cluster("shop", 0)
	fx.create(first, shop)
	fx.startOperator()
	refused := func(says string) {
		fx.Eventually(fx.condition(lab, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring(says))))
	}
	refused(`spec.pod.resources.limits.cpu is "1e1.5"`)
	fx.Eventually(fx.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.patch(lab, `{"spec":{"pod":{"resources":{"limits":{"cpu":"1e1"}},
		"env":[{"name":"A","valueFrom":{"resourceFieldRef":{"resource":"limits.cpu","divisor":"1e-999999999"}}}]}}}`)
	refused("divisor")
	fx.patch(lab, `{"spec":{"pod":{"env":null}}}`)
	fx.Eventually(fx.condition(lab, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}
