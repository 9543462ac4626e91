package envtest

import (
	"bytes"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The conditions of objects with webhooks or HTTP endpoints are updated when the allowed hosts or the referenced Secrets change.
func TestHostsAndSecretsOfRequests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	target := func(key string) v1alpha1.HTTPTarget {
		return v1alpha1.HTTPTarget{URL: "https://a.test", SigningSecretRef: &v1alpha1.SecretKeyReference{Name: "backend", Key: key}}
	}
	cluster, realm := w.cluster("demo", 1), w.realm("realm1", "realm1", "demo")
	realm.Spec.Webhooks = []v1alpha1.Webhook{{Name: "orders", URI: "com.example.paid", HTTPTarget: target("webhook")}}
	procedure := w.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRoundRobin)
	procedure.Spec.HTTP = &v1alpha1.HTTPService{HTTPTarget: target("service")}
	both := func(kind string, status metav1.ConditionStatus, reason string) {
		t.Helper()
		for _, o := range []client.Object{realm, procedure} {
			w.Eventually(w.condition(o, kind)).WithTimeout(patient).Should(be(status, reason))
		}
	}
	w.create(cluster, realm, procedure)
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionFalse, "HostNotAllowed")
	both(v1alpha1.ConditionStalled, metav1.ConditionFalse, "WaitingForReference")

	w.Expect(admin.Patch(w.ctx, cluster, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"egress":{"allow":[{"host":"a.test"}]}}}`)))).To(Succeed())
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionFalse, "SecretNotFound")

	w.create(&corev1.Secret{ObjectMeta: w.meta("backend"), StringData: map[string]string{"webhook": "1", "service": "2", "other": "3"}})
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionTrue, "Resolved")
	w.Eventually(w.credentials("demo", "backend")).WithTimeout(patient).Should(Equal(map[string]string{"webhook": "1", "service": "2"}))
	w.Eventually(func() string { return string(bytes.Join(w.parts("demo"), nil)) }).Should(ContainSubstring("host: a.test"))
}
