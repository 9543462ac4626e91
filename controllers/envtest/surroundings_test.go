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
func (fx *fixture) set(cluster string) func() *appsv1.StatefulSet {
	return func() *appsv1.StatefulSet {
		set := &appsv1.StatefulSet{}
		if err := admin.Get(fx.ctx, fx.key(cluster), set); err != nil {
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
	fx := newFixture(t)
	runs, refused := fx.cluster("runs", 1), fx.cluster("refused", 1)
	fx.create(runs, refused)
	fx.startPods("runs", 1)
	for _, name := range []string{"runs", "refused"} {
		fx.Eventually(fx.set(name)).Should(WithTransform(security, And(HaveField("RunAsUser", HaveValue(BeEquivalentTo(65532))),
			HaveField("FSGroup", HaveValue(BeEquivalentTo(65532))))))
	}
	fx.stop()
	before := fx.template("runs")

	kind := schema.GroupVersionKind{Group: "security.openshift.io", Version: "v1", Kind: "SecurityContextConstraint"}
	install(fx, kind)
	groups, err := discovery.NewDiscoveryClientForConfig(config)
	fx.Expect(err).NotTo(HaveOccurred())
	fx.Eventually(func() ([]metav1.APIGroup, error) {
		list, err := groups.ServerGroups()
		if err != nil {
			return nil, err
		}
		return list.Groups, nil
	}).Should(ContainElement(HaveField("Name", kind.Group)))
	fx.startOperator()
	fx.create(fx.cluster("new", 1), &corev1.Event{
		ObjectMeta: fx.meta("refused.1"),
		InvolvedObject: corev1.ObjectReference{APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: fx.namespace, Name: "refused",
			UID: fx.set("refused")().UID},
		Type: corev1.EventTypeWarning, Reason: "FailedCreate", LastTimestamp: metav1.Now(),
		Message: `create Pod refused-0 in StatefulSet refused failed error: pods "refused-0" is forbidden: unable to validate against any security context constraint: ` +
			`[provider restricted-v2: .spec.securityContext.fsGroup: Invalid value: []int64{65532}: 65532 is not an allowed group]`,
	})
	nobody := WithTransform(security, And(HaveField("RunAsUser", BeNil()), HaveField("RunAsGroup", BeNil()), HaveField("FSGroup", BeNil()),
		HaveField("RunAsNonRoot", HaveValue(BeTrue()))))
	fx.Eventually(fx.set("new")).Should(And(Not(BeNil()), nobody))
	fx.markObserved("refused")
	fx.Eventually(fx.set("refused")).Should(nobody)
	fx.Consistently(fx.set("refused")).WithTimeout(time.Second).Should(nobody)
	fx.Expect(fx.template("runs")).To(Equal(before), "an upgrade of the operator restarts no router")
}

// markObserved marks all present and future generations of the StatefulSet as observed, in place of the missing controller manager.
func (fx *fixture) markObserved(cluster string) {
	fx.t.Helper()
	set := fx.set(cluster)()
	set.Status.ObservedGeneration = 1_000_000
	fx.Expect(admin.Status().Update(fx.ctx, set)).To(Succeed())
}

// Pod annotations exclude the traffic between routers from service mesh sidecars. The pods of a WampCluster that an earlier
// operator release created get these annotations with the next image.
func TestBesideSidecars(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Pod.Annotations = map[string]string{"config.linkerd.io/skip-outbound-ports": "7946,7947,5432"}
	fx.create(cluster)
	fx.startPods("demo", 1)
	annotations := func() map[string]string { return fx.template("demo").Annotations }
	beside := And(HaveKeyWithValue("traffic.sidecar.istio.io/excludeInboundPorts", "7946,7947,9090"),
		HaveKeyWithValue("traffic.sidecar.istio.io/excludeOutboundPorts", "7946,7947"),
		HaveKeyWithValue("config.linkerd.io/skip-inbound-ports", "7946,7947,9090"),
		HaveKeyWithValue("config.linkerd.io/skip-outbound-ports", "7946,7947,5432"))
	fx.Eventually(annotations).Should(beside)
	service := &corev1.Service{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-headless"), service)).To(Succeed())
	fx.Expect(service.Spec.Ports).To(ContainElement(And(HaveField("Name", "links"), HaveField("AppProtocol", HaveValue(Equal("tcp"))))))

	fx.stop()
	fx.asOfAnEarlierRelease("demo")
	fx.patch(fx.set("demo")(), `{"spec":{"template":{"metadata":{"annotations":{"traffic.sidecar.istio.io/excludeInboundPorts":null,`+
		`"traffic.sidecar.istio.io/excludeOutboundPorts":null,"config.linkerd.io/skip-inbound-ports":null}}}}}`)
	before := fx.template("demo")
	fx.startOperator()
	fx.patch(cluster, `{"spec":{"service":{"annotations":{"seen":"yes"}}}}`)
	fx.Eventually(func() map[string]string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), service)).To(Succeed())
		return service.Annotations
	}).Should(HaveKey("seen"))
	fx.Consistently(func() corev1.PodTemplateSpec { return fx.template("demo") }).WithTimeout(time.Second).Should(Equal(before))
	fx.patch(cluster, `{"spec":{"image":"example.com/wamp-router:2"}}`)
	fx.Eventually(annotations).Should(beside)
}
