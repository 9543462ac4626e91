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
	w := newWorld(t)
	realm := func(name, authID string) *v1alpha1.WampRealm {
		r := w.realm(name, name, "demo")
		r.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
		r.Spec.Principals = []v1alpha1.Principal{{
			AuthID: authID, Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: v1alpha1.SecretKeyReference{Name: "people", Key: name}},
		}}
		return r
	}
	garbled, large := realm("garbled", "a\u009fb"), realm("large", "ben")
	people := &corev1.Secret{ObjectMeta: w.meta("people"), Data: map[string][]byte{"shop": []byte("one"), "large": bytes.Repeat([]byte("x"), 780000)}}
	w.create(people, garbled, large, realm("shop", "ann"), w.cluster("demo", 1))
	w.Eventually(w.condition(garbled, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "Invalid"))
	w.Eventually(w.condition(large, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "TooLarge"))
	w.Eventually(w.credentials("demo", "people")).Should(HaveKeyWithValue("shop", "one"))

	people.Data["large"] = []byte("two")
	w.Expect(admin.Update(w.ctx, people)).To(Succeed())
	w.Eventually(w.condition(large, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A realm that the running routers cannot load is left out of the snapshot until those routers are replaced.
func TestRealmThatOlderRoutersRefuse(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster, shop, lab := w.cluster("demo", 1), w.realm("shop", "shop", "demo"), w.realm("lab", "lab", "demo")
	lab.Spec.Dialect = v1alpha1.DialectCrossbar
	w.create(shop, cluster)
	w.Eventually(w.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	report := func(problem string) {
		w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Documents.Error = problem })
	}
	report("/etc/wamp/snapshot.yaml:9: spec.dialect: unknown field; known here: realm")
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "SnapshotRefused"))
	report("")
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	w.create(lab)
	w.Eventually(w.condition(lab, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "Unsupported"))
	w.Eventually(w.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.patch(cluster, `{"spec":{"image":"example.com/wamp-router:next"}}`)
	w.Eventually(w.condition(lab, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A realm name passes to another namespace only after the routers have dropped the old realm. Otherwise the new owner would
// inherit its sessions and stored events.
func TestRealmOfAnotherNamespaceWaitsForRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	other := newNamespace(t, nil)
	w := newWorld(t, other)
	cluster, first, second := w.cluster("demo", 1), w.realm("orders", "orders", "demo"), w.realm("orders", "orders", "demo")
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	second.Namespace, second.Spec.ClusterRef.Namespace = other, w.namespace
	w.create(first, cluster)
	w.startPods("demo", 1)
	w.Eventually(w.served("demo", 1, first, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))

	w.Expect(admin.Delete(w.ctx, first)).To(Succeed())
	w.create(second)
	w.Eventually(w.condition(second, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "Conflict"), HaveField("Message", ContainSubstring("belonged to the namespace "+w.namespace))))
	w.Eventually(w.served("demo", 1, second, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

func TestQuantitiesThatCannotBeDecoded(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	first := &unstructured.Unstructured{}
	w.Expect(first.UnmarshalJSON([]byte(`{"apiVersion": "wamp-operator.io/v1alpha1", "kind": "WampCluster", "metadata": {"name": "lab"},
		"spec": {"replicas": 0, "pod": {"resources": {"limits": {"cpu": "1e1.5"}}}}}`))).To(Succeed())
	first.SetNamespace(w.namespace)
	lab, shop := w.cluster("lab", 0), w.cluster("shop", 0)
	w.create(first, shop)
	w.startOperator()
	refused := func(says string) {
		w.Eventually(w.condition(lab, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring(says))))
	}
	refused(`spec.pod.resources.limits.cpu is "1e1.5"`)
	w.Eventually(w.condition(shop, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	w.patch(lab, `{"spec":{"pod":{"resources":{"limits":{"cpu":"1e1"}},
		"env":[{"name":"A","valueFrom":{"resourceFieldRef":{"resource":"limits.cpu","divisor":"1e-999999999"}}}]}}}`)
	refused("divisor")
	w.patch(lab, `{"spec":{"pod":{"env":null}}}`)
	w.Eventually(w.condition(lab, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}
