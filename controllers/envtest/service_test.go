package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The client Service can be changed to type LoadBalancer and back.
func TestServiceForLoadBalancers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	cluster.Spec.Service = v1alpha1.ServiceShape{Type: corev1.ServiceTypeLoadBalancer,
		ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, LoadBalancerClass: "example.com/internal", AppProtocol: "kubernetes.io/ws"}
	w.create(cluster)
	service := &corev1.Service{}
	spec := func() corev1.ServiceSpec {
		if err := admin.Get(w.ctx, w.key("demo"), service); err != nil {
			return corev1.ServiceSpec{}
		}
		return service.Spec
	}
	w.Eventually(spec).Should(And(HaveField("Type", corev1.ServiceTypeLoadBalancer),
		HaveField("ExternalTrafficPolicy", corev1.ServiceExternalTrafficPolicyLocal),
		HaveField("LoadBalancerClass", HaveValue(Equal("example.com/internal"))),
		HaveField("Ports", ConsistOf(HaveField("AppProtocol", HaveValue(Equal("kubernetes.io/ws")))))))

	w.patch(cluster, `{"spec":{"service":{"type":"ClusterIP","externalTrafficPolicy":null,"loadBalancerClass":null,"appProtocol":null}}}`)
	w.Eventually(spec).Should(And(HaveField("Type", corev1.ServiceTypeClusterIP), HaveField("ExternalTrafficPolicy", BeEmpty()),
		HaveField("LoadBalancerClass", BeNil()), HaveField("HealthCheckNodePort", BeZero()),
		HaveField("Ports", ConsistOf(HaveField("AppProtocol", BeNil())))))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

// PreferDualStack uses the IP families that Kubernetes has. Requiring a missing family is reported as Refused. The API server
// of these tests has only IPv4.
func TestServiceFamilies(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	cluster.Spec.Service.IPFamilyPolicy = corev1.IPFamilyPolicyPreferDualStack
	w.create(cluster)
	for _, name := range []string{"demo", "demo-headless", "demo-peers"} {
		service := &corev1.Service{}
		w.Eventually(func() error { return admin.Get(w.ctx, w.key(name), service) }).Should(Succeed())
		w.Expect(service.Spec.IPFamilyPolicy).To(HaveValue(Equal(corev1.IPFamilyPolicyPreferDualStack)), name)
		w.Expect(service.Spec.IPFamilies).To(Equal([]corev1.IPFamily{corev1.IPv4Protocol}), name)
	}
	w.patch(cluster, `{"spec":{"service":{"ipFamilyPolicy":"RequireDualStack"}}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring("ipFamilyPolicy"))))
	w.patch(cluster, `{"spec":{"service":{"ipFamilyPolicy":null}}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

func TestFieldIsRemovedAfterAnEditWasUndone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 0)
	cluster.Spec.Service.AppProtocol = "http"
	w.create(cluster)
	ports := func() ([]corev1.ServicePort, error) {
		service := &corev1.Service{}
		err := admin.Get(w.ctx, w.key("demo"), service)
		return service.Spec.Ports, err
	}
	w.Eventually(ports).Should(HaveLen(1))
	before, err := ports()
	w.Expect(err).NotTo(HaveOccurred())
	w.patch(&corev1.Service{ObjectMeta: w.meta("demo")}, `{"spec":{"ports":[{"name":"`+before[0].Name+`","port":1}]}}`)
	w.Eventually(ports).Should(Equal(before))

	w.patch(cluster, `{"spec":{"service":{"appProtocol":null}}}`)
	w.Eventually(ports).Should(ConsistOf(HaveField("AppProtocol", BeNil())))
}
