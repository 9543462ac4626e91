package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// set polls the StatefulSet of a cluster.
func (w *world) set(cluster string) func() *appsv1.StatefulSet {
	return func() *appsv1.StatefulSet {
		set := &appsv1.StatefulSet{}
		if err := admin.Get(w.ctx, w.key(cluster), set); err != nil {
			return nil
		}
		return set
	}
}

// security returns the security context of a cluster's pods.
func security(set *appsv1.StatefulSet) *corev1.PodSecurityContext {
	if set == nil {
		return &corev1.PodSecurityContext{}
	}
	return set.Spec.Template.Spec.SecurityContext
}

// With security context constraints, as on OpenShift, the pods of a new WampCluster set no user ID. The pods of a running
// WampCluster stay unchanged. If Kubernetes rejects pods because of their user ID, the operator changes their template.
func TestUserOnOpenShift(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	w := newWorld(t)
	runs, refused := w.cluster("runs", 1), w.cluster("refused", 1)
	w.create(runs, refused)
	w.startPods("runs", 1)
	for _, name := range []string{"runs", "refused"} {
		w.Eventually(w.set(name)).Should(WithTransform(security, And(HaveField("RunAsUser", HaveValue(BeEquivalentTo(65532))),
			HaveField("FSGroup", HaveValue(BeEquivalentTo(65532))))))
	}
	w.stop()
	before := w.template("runs")

	kind := schema.GroupVersionKind{Group: "security.openshift.io", Version: "v1", Kind: "SecurityContextConstraint"}
	install(w, kind)
	groups, err := discovery.NewDiscoveryClientForConfig(config)
	w.Expect(err).NotTo(HaveOccurred())
	w.Eventually(func() ([]metav1.APIGroup, error) {
		list, err := groups.ServerGroups()
		if err != nil {
			return nil, err
		}
		return list.Groups, nil
	}).Should(ContainElement(HaveField("Name", kind.Group)))
	w.startOperator()
	w.create(w.cluster("new", 1), &corev1.Event{
		ObjectMeta: w.meta("refused.1"),
		InvolvedObject: corev1.ObjectReference{APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: w.namespace, Name: "refused",
			UID: w.set("refused")().UID},
		Type: corev1.EventTypeWarning, Reason: "FailedCreate", LastTimestamp: metav1.Now(),
		Message: `create Pod refused-0 in StatefulSet refused failed error: pods "refused-0" is forbidden: unable to validate against any security context constraint: ` +
			`[provider restricted-v2: .spec.securityContext.fsGroup: Invalid value: []int64{65532}: 65532 is not an allowed group]`,
	})
	nobody := WithTransform(security, And(HaveField("RunAsUser", BeNil()), HaveField("RunAsGroup", BeNil()), HaveField("FSGroup", BeNil()),
		HaveField("RunAsNonRoot", HaveValue(BeTrue()))))
	w.Eventually(w.set("new")).Should(And(Not(BeNil()), nobody))
	w.observed("refused")
	w.Eventually(w.set("refused")).Should(nobody)
	w.Consistently(w.set("refused")).WithTimeout(time.Second).Should(nobody)
	w.Expect(w.template("runs")).To(Equal(before), "an upgrade of the operator restarts no router")
}

// observed marks all present and future generations of the StatefulSet as observed, in place of the missing controller manager.
func (w *world) observed(cluster string) {
	w.t.Helper()
	set := w.set(cluster)()
	set.Status.ObservedGeneration = 1_000_000
	w.Expect(admin.Status().Update(w.ctx, set)).To(Succeed())
}

// Pod annotations exclude the traffic between routers from service mesh sidecars. The pods of a WampCluster that an earlier
// operator release created get these annotations with the next image.
func TestBesideSidecars(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	cluster.Spec.Pod.Annotations = map[string]string{"config.linkerd.io/skip-outbound-ports": "7946,7947,5432"}
	w.create(cluster)
	w.startPods("demo", 1)
	annotations := func() map[string]string { return w.template("demo").Annotations }
	beside := And(HaveKeyWithValue("traffic.sidecar.istio.io/excludeInboundPorts", "7946,7947,9090"),
		HaveKeyWithValue("traffic.sidecar.istio.io/excludeOutboundPorts", "7946,7947"),
		HaveKeyWithValue("config.linkerd.io/skip-inbound-ports", "7946,7947,9090"),
		HaveKeyWithValue("config.linkerd.io/skip-outbound-ports", "7946,7947,5432"))
	w.Eventually(annotations).Should(beside)
	service := &corev1.Service{}
	w.Expect(admin.Get(w.ctx, w.key("demo-headless"), service)).To(Succeed())
	w.Expect(service.Spec.Ports).To(ContainElement(And(HaveField("Name", "links"), HaveField("AppProtocol", HaveValue(Equal("tcp"))))))

	w.stop()
	w.asOfAnEarlierRelease("demo")
	w.patch(w.set("demo")(), `{"spec":{"template":{"metadata":{"annotations":{"traffic.sidecar.istio.io/excludeInboundPorts":null,`+
		`"traffic.sidecar.istio.io/excludeOutboundPorts":null,"config.linkerd.io/skip-inbound-ports":null}}}}}`)
	before := w.template("demo")
	w.startOperator()
	w.patch(cluster, `{"spec":{"service":{"annotations":{"seen":"yes"}}}}`)
	w.Eventually(func() map[string]string {
		w.Expect(admin.Get(w.ctx, w.key("demo"), service)).To(Succeed())
		return service.Annotations
	}).Should(HaveKey("seen"))
	w.Consistently(func() corev1.PodTemplateSpec { return w.template("demo") }).WithTimeout(time.Second).Should(Equal(before))
	w.patch(cluster, `{"spec":{"image":"example.com/wamp-router:2"}}`)
	w.Eventually(annotations).Should(beside)
}
