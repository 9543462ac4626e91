package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// useDualStackServer gives the test its own dual-stack API server. Services get IPv4 by default, and IPv6 on request.
func useDualStackServer(t *testing.T) {
	t.Helper()
	environment := newEnvironment("10.0.0.0/24,fd00::/112")
	other, err := environment.Start()
	if err != nil {
		t.Fatal(err)
	}
	oldConfig, oldAdmin := config, admin
	t.Cleanup(func() {
		config, admin = oldConfig, oldAdmin
		if err := environment.Stop(); err != nil {
			t.Error(err)
		}
	})
	config = other
	config.QPS = -1
	if admin, err = client.New(config, client.Options{Scheme: controllers.NewScheme()}); err != nil {
		t.Fatal(err)
	}
	if err := grant(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Removing IP family settings from the spec restores the defaults. The second address is released, and a Service whose primary
// family is not the default one is recreated.
func TestFamiliesThatAreAskedForNoMore(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	useDualStackServer(t)
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Service.IPFamilyPolicy = corev1.IPFamilyPolicyRequireDualStack
	fx.create(cluster)
	services := []string{"demo", "demo-headless", "demo-peers"}
	have := func(families ...corev1.IPFamily) {
		t.Helper()
		for _, name := range services {
			fx.Eventually(func() []corev1.IPFamily {
				service := &corev1.Service{}
				_ = admin.Get(fx.ctx, fx.key(name), service) // the Service is briefly missing while it is recreated
				return service.Spec.IPFamilies
			}).Should(Equal(families), name)
		}
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	}
	have(corev1.IPv4Protocol, corev1.IPv6Protocol)
	fx.patch(cluster, `{"spec":{"service":{"ipFamilyPolicy":null}}}`)
	have(corev1.IPv4Protocol)

	six := fx.cluster("six", 0)
	six.Spec.Service.IPFamilies = []corev1.IPFamily{corev1.IPv6Protocol}
	fx.create(six)
	cluster, services = six, []string{"six", "six-headless", "six-peers"}
	have(corev1.IPv6Protocol)
	fx.patch(cluster, `{"spec":{"service":{"ipFamilies":null}}}`)
	have(corev1.IPv4Protocol)
}
