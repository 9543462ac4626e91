package envtest

import (
	"bytes"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Objects that the API server admits and routers cannot load are refused alone, until they are corrected.
func TestOffendersAreRefusedAlone(t *testing.T) {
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
