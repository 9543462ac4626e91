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
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "one"}, {Name: "one"}}
	fx.create(cluster)
	ready := fx.condition(cluster, v1alpha1.ConditionReady)
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "Refused"),
		HaveField("Message", And(ContainSubstring("duplicate entries"), ContainSubstring(`name="one"`)))))
	fx.patch(cluster, `{"spec":{"imagePullSecrets":[{"name":"one"}]}}`)
	fx.Eventually(ready).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.patch(cluster, `{"spec":{"imagePullSecrets":[{"name":"two"},{"name":"two"}]}}`)
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring(`name="two"`))))
	notes := func() (out []string) { return fx.notes(cluster, "Refused") }
	fx.Eventually(notes).Should(And(ContainElement(ContainSubstring(`name="one"`)), ContainElement(ContainSubstring(`name="two"`))))
}

func TestSettingsThatRoutersRefuseReachNoPod(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.awaitReconcile(cluster)
	before := fx.template("demo")
	for _, test := range []struct{ field, spec string }{
		{"spec.listener.webSocket.allowedOrigins[1]", `"listener":{"webSocket":{"allowedOrigins":["null","https://${DOMAIN}"]}}`},
		{"spec.listener.webSocket.allowedOrigins[0]", `"listener":{"webSocket":{"allowedOrigins":["https://*.192.0.2.1"]}}`},
		{"spec.tracing.endpoint", `"tracing":{"endpoint":"http://collector:PORT"}`},
		{"spec.tracing.endpoint", `"tracing":{"endpoint":"http://collector\u0080"}`},
		{"spec.listener.longPoll.path", `"listener":{"longPoll":{"path":"/a\u007f"}}`},
		{"spec.limits.rateExempt.roles[0]", `"limits":{"rateExempt":{"roles":[{"realm":"realm1","role":"a\u007f"}]}}`},
	} {
		fx.patch(cluster, `{"spec":{`+test.spec+`}}`)
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
			HaveField("ObservedGeneration", cluster.Generation), HaveField("Message", ContainSubstring(test.field))))
		fx.Expect(fx.template("demo")).To(Equal(before))
		fx.Expect(fx.startError(before.Spec)).To(Succeed())
		fx.patch(cluster, `{"spec":{"listener":null,"tracing":null,"limits":null}}`)
	}
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

func TestInvalidSettingBlocksOnlyTheUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	fx := newFixtureWithoutOperator(t)
	install(fx, resource.CertificateKind)
	fx.startOperator()
	fx.startKubernetes()
	cluster := fx.cluster("demo", 2)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	fx.create(cluster)
	certificate := &unstructured.Unstructured{}
	readCertificate := fx.foreign(resource.CertificateKind, "demo-tls", certificate)
	fx.Eventually(readCertificate).Should(Succeed())
	fx.issue(certificate)
	fx.Eventually(fx.imagesOf("demo", 3)).Should(HaveLen(2))
	template := fx.template("demo")
	port := resource.ClientPort(cluster)
	edit := func(spec string) {
		t.Helper()
		fx.patch(cluster, `{"spec":{`+spec+`}}`)
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
			HaveField("ObservedGeneration", cluster.Generation)))
		fx.Expect(fx.template("demo")).To(Equal(template))
		fx.Expect(fx.startError(template.Spec)).To(Succeed())
	}
	peersFile := func() (string, error) {
		config := &corev1.ConfigMap{}
		err := admin.Get(fx.ctx, fx.key(resource.ConfigName("demo")), config)
		return config.Data[v1alpha1.RouterPeersFile], err
	}
	edit(`"listener":{"port":8443,"longPoll":{"path":"/a\u007f"}}`)

	edit(`"networkPolicy":{"clients":[{"ipBlock":{"cidr":"192.0.2.0/24"}}]}`)
	policy := &networkingv1.NetworkPolicy{}
	fx.Expect(admin.Get(fx.ctx, fx.key(resource.NetworkPolicyName("demo")), policy)).To(Succeed())
	fx.Expect(policy.Spec.Ingress).To(ContainElement(And(
		HaveField("From", cluster.Spec.NetworkPolicy.Clients),
		HaveField("Ports", ConsistOf(HaveField("Port.IntVal", port))))))

	edit(`"listener":{"tls":{"certificate":{"dnsNames":["new.example.com"]}}}`)
	fx.Expect(readCertificate()).To(Succeed())
	fx.Expect(certificate.Object["spec"]).To(HaveKeyWithValue("dnsNames", ContainElement("new.example.com")))
	edit(`"listener":{"tls":null}`)
	fx.Expect(readCertificate()).To(Succeed(), "the routers still use the certificate")

	for _, replicas := range []int{1, 3, 0} {
		edit(fmt.Sprintf(`"replicas":%d`, replicas))
		fx.Eventually(fx.imagesOf("demo", 3)).Should(HaveLen(replicas))
		fx.Eventually(peersFile).Should(ContainSubstring("replicas: %d", max(1, replicas)))
	}
	edit(`"replicas":2`)
	fx.Expect(*fx.set("demo")().Spec.Replicas).To(BeZero(), "a stopped cluster must not start with outdated settings")

	fx.patch(cluster, `{"spec":{"listener":{"longPoll":null}}}`)
	fx.ready(cluster)
	fx.Expect(peersFile()).To(ContainSubstring("replicas: 2"))
	fx.Expect(readCertificate()).To(MatchError(ContainSubstring("not found")))
}
