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
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Service = v1alpha1.ServiceShape{Type: corev1.ServiceTypeLoadBalancer,
		ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, LoadBalancerClass: "example.com/internal", AppProtocol: "kubernetes.io/ws"}
	fx.create(cluster)
	service := &corev1.Service{}
	spec := func() corev1.ServiceSpec {
		if err := admin.Get(fx.ctx, fx.key("demo"), service); err != nil {
			return corev1.ServiceSpec{}
		}
		return service.Spec
	}
	fx.Eventually(spec).Should(And(HaveField("Type", corev1.ServiceTypeLoadBalancer),
		HaveField("ExternalTrafficPolicy", corev1.ServiceExternalTrafficPolicyLocal),
		HaveField("LoadBalancerClass", HaveValue(Equal("example.com/internal"))),
		HaveField("Ports", ConsistOf(HaveField("AppProtocol", HaveValue(Equal("kubernetes.io/ws")))))))

	fx.patch(cluster, `{"spec":{"service":{"type":"ClusterIP","externalTrafficPolicy":null,"loadBalancerClass":null,"appProtocol":null}}}`)
	fx.Eventually(spec).Should(And(HaveField("Type", corev1.ServiceTypeClusterIP), HaveField("ExternalTrafficPolicy", BeEmpty()),
		HaveField("LoadBalancerClass", BeNil()), HaveField("HealthCheckNodePort", BeZero()),
		HaveField("Ports", ConsistOf(HaveField("AppProtocol", BeNil())))))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

// PreferDualStack uses the IP families that Kubernetes has. Requiring a missing family is reported as Refused. The API server
// of these tests has only IPv4.
func TestServiceFamilies(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Service.IPFamilyPolicy = corev1.IPFamilyPolicyPreferDualStack
	fx.create(cluster)
	for _, name := range []string{"demo", "demo-headless", "demo-peers"} {
		service := &corev1.Service{}
		fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key(name), service) }).Should(Succeed())
		fx.Expect(service.Spec.IPFamilyPolicy).To(HaveValue(Equal(corev1.IPFamilyPolicyPreferDualStack)), name)
		fx.Expect(service.Spec.IPFamilies).To(Equal([]corev1.IPFamily{corev1.IPv4Protocol}), name)
	}
	fx.patch(cluster, `{"spec":{"service":{"ipFamilyPolicy":"RequireDualStack"}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "Refused"), HaveField("Message", ContainSubstring("ipFamilyPolicy"))))
	fx.patch(cluster, `{"spec":{"service":{"ipFamilyPolicy":null}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

func TestFieldIsRemovedAfterAnEditWasUndone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Service.AppProtocol = "http"
	fx.create(cluster)
	ports := func() ([]corev1.ServicePort, error) {
		service := &corev1.Service{}
		err := admin.Get(fx.ctx, fx.key("demo"), service)
		return service.Spec.Ports, err
	}
	fx.Eventually(ports).Should(HaveLen(1))
	before, err := ports()
	fx.Expect(err).NotTo(HaveOccurred())
	fx.patch(&corev1.Service{ObjectMeta: fx.meta("demo")}, `{"spec":{"ports":[{"name":"`+before[0].Name+`","port":1}]}}`)
	fx.Eventually(ports).Should(Equal(before))

	fx.patch(cluster, `{"spec":{"service":{"appProtocol":null}}}`)
	fx.Eventually(ports).Should(ConsistOf(HaveField("AppProtocol", BeNil())))
}
