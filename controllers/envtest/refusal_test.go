package envtest

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The API server reports a duplicate list entry as an internal error. The operator reports it as Refused, and recovers when the
// spec is corrected. Each different refusal causes its own event.
func TestRepeatedEntryIsRefused(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	cluster.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "one"}, {Name: "one"}}
	w.create(cluster)
	ready := w.condition(cluster, v1alpha1.ConditionReady)
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "Refused"),
		HaveField("Message", And(ContainSubstring("duplicate entries"), ContainSubstring(`name="one"`)))))
	w.patch(cluster, `{"spec":{"imagePullSecrets":[{"name":"one"}]}}`)
	w.Eventually(ready).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	w.patch(cluster, `{"spec":{"imagePullSecrets":[{"name":"two"},{"name":"two"}]}}`)
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring(`name="two"`))))
	notes := func() (out []string) { return w.notes(cluster, "Refused") }
	w.Eventually(notes).Should(And(ContainElement(ContainSubstring(`name="one"`)), ContainElement(ContainSubstring(`name="two"`))))
}

func TestSettingsThatRoutersRefuseReachNoPod(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	w.create(cluster)
	w.awaitPass(cluster)
	before := w.template("demo")
	for _, test := range []struct{ field, spec string }{
		{"spec.listener.webSocket.allowedOrigins[1]", `"listener":{"webSocket":{"allowedOrigins":["null","https://${DOMAIN}"]}}`},
		{"spec.listener.webSocket.allowedOrigins[0]", `"listener":{"webSocket":{"allowedOrigins":["https://*.192.0.2.1"]}}`},
		{"spec.tracing.endpoint", `"tracing":{"endpoint":"http://collector:PORT"}`},
		{"spec.tracing.endpoint", `"tracing":{"endpoint":"http://collector\u0080"}`},
		{"spec.listener.longPoll.path", `"listener":{"longPoll":{"path":"/a\u007f"}}`},
		{"spec.limits.rateExempt.roles[0]", `"limits":{"rateExempt":{"roles":[{"realm":"realm1","role":"a\u007f"}]}}`},
	} {
		w.patch(cluster, `{"spec":{`+test.spec+`}}`)
		w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
			HaveField("ObservedGeneration", cluster.Generation), HaveField("Message", ContainSubstring(test.field))))
		w.Expect(w.template("demo")).To(Equal(before))
		w.Expect(w.startError(before.Spec)).To(Succeed())
		w.patch(cluster, `{"spec":{"listener":null,"tracing":null,"limits":null}}`)
	}
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

func TestInvalidSettingBlocksOnlyTheUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	w := newQuietWorld(t)
	install(w, resource.CertificateKind)
	w.startOperator()
	w.startKubernetes()
	cluster := w.cluster("demo", 2)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	w.create(cluster)
	certificate := &unstructured.Unstructured{}
	readCertificate := w.foreign(resource.CertificateKind, "demo-tls", certificate)
	w.Eventually(readCertificate).Should(Succeed())
	w.issue(certificate)
	w.Eventually(w.imagesOf("demo", 3)).Should(HaveLen(2))
	template := w.template("demo")
	port := resource.ClientPort(cluster)
	edit := func(spec string) {
		t.Helper()
		w.patch(cluster, `{"spec":{`+spec+`}}`)
		w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
			HaveField("ObservedGeneration", cluster.Generation)))
		w.Expect(w.template("demo")).To(Equal(template))
		w.Expect(w.startError(template.Spec)).To(Succeed())
	}
	peersFile := func() (string, error) {
		config := &corev1.ConfigMap{}
		err := admin.Get(w.ctx, w.key(resource.ConfigName("demo")), config)
		return config.Data[v1alpha1.RouterPeersFile], err
	}
	edit(`"listener":{"port":8443,"longPoll":{"path":"/a\u007f"}}`)

	edit(`"networkPolicy":{"clients":[{"ipBlock":{"cidr":"192.0.2.0/24"}}]}`)
	policy := &networkingv1.NetworkPolicy{}
	w.Expect(admin.Get(w.ctx, w.key(resource.NetworkPolicyName("demo")), policy)).To(Succeed())
	w.Expect(policy.Spec.Ingress).To(ContainElement(And(
		HaveField("From", cluster.Spec.NetworkPolicy.Clients),
		HaveField("Ports", ConsistOf(HaveField("Port.IntVal", port))))))

	edit(`"listener":{"tls":{"certificate":{"dnsNames":["new.example.com"]}}}`)
	w.Expect(readCertificate()).To(Succeed())
	w.Expect(certificate.Object["spec"]).To(HaveKeyWithValue("dnsNames", ContainElement("new.example.com")))
	edit(`"listener":{"tls":null}`)
	w.Expect(readCertificate()).To(Succeed(), "the routers still use the certificate")

	for _, replicas := range []int{1, 3, 0} {
		edit(fmt.Sprintf(`"replicas":%d`, replicas))
		w.Eventually(w.imagesOf("demo", 3)).Should(HaveLen(replicas))
		w.Eventually(peersFile).Should(ContainSubstring("replicas: %d", max(1, replicas)))
	}
	edit(`"replicas":2`)
	w.Expect(*w.set("demo")().Spec.Replicas).To(BeZero(), "a stopped cluster must not start with outdated settings")

	w.patch(cluster, `{"spec":{"listener":{"longPoll":null}}}`)
	w.ready(cluster)
	w.Expect(peersFile()).To(ContainSubstring("replicas: 2"))
	w.Expect(readCertificate()).To(MatchError(ContainSubstring("not found")))
}
