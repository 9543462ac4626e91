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
	fx := newFixture(t)
	target := func(key string) v1alpha1.HTTPTarget {
		return v1alpha1.HTTPTarget{URL: "https://a.test", SigningSecretRef: &v1alpha1.SecretKeyReference{Name: "backend", Key: key}}
	}
	cluster, realm := fx.cluster("demo", 1), fx.realm("realm1", "realm1", "demo")
	realm.Spec.Webhooks = []v1alpha1.Webhook{{Name: "orders", URI: "com.example.paid", HTTPTarget: target("webhook")}}
	procedure := fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRoundRobin)
	procedure.Spec.HTTP = &v1alpha1.HTTPService{HTTPTarget: target("service")}
	both := func(kind string, status metav1.ConditionStatus, reason string) {
		t.Helper()
		for _, o := range []client.Object{realm, procedure} {
			fx.Eventually(fx.condition(o, kind)).WithTimeout(eventuallyTimeout).Should(be(status, reason))
		}
	}
	fx.create(cluster, realm, procedure)
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionFalse, "HostNotAllowed")
	both(v1alpha1.ConditionStalled, metav1.ConditionFalse, "WaitingForReference")

	fx.Expect(admin.Patch(fx.ctx, cluster, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"egress":{"allow":[{"host":"a.test"}]}}}`)))).To(Succeed())
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionFalse, "SecretNotFound")

	fx.create(&corev1.Secret{ObjectMeta: fx.meta("backend"), StringData: map[string]string{"webhook": "1", "service": "2", "other": "3"}})
	both(v1alpha1.ConditionResolvedRefs, metav1.ConditionTrue, "Resolved")
	fx.Eventually(fx.credentials("demo", "backend")).WithTimeout(eventuallyTimeout).Should(Equal(map[string]string{"webhook": "1", "service": "2"}))
	fx.Eventually(func() string { return string(bytes.Join(fx.parts("demo"), nil)) }).Should(ContainSubstring("host: a.test"))
}
