package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// A list with an entry twice is answered by the API server as its own failure. It is told as what it is, and goes away
// with a corrected spec. Another refusal is another event.
func TestRepeatedEntryIsRefused(t *testing.T) {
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
