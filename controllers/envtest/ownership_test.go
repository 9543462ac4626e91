package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// secondOperator returns a fixture for a second operator that watches the same namespace, with its own name and router image.
func (fx *fixture) secondOperator(name, image string) *fixture {
	return &fixture{WithT: fx.WithT, t: fx.t, ctx: fx.ctx, namespace: fx.namespace, routers: fx.routers,
		name: name, image: image, ownership: fx.ownership}
}

func (fx *fixture) owner() string {
	lease := &coordinationv1.Lease{}
	if err := admin.Get(fx.ctx, fx.key(ownership.LeaseName), lease); err != nil {
		return err.Error()
	}
	return *lease.Spec.HolderIdentity
}

func (fx *fixture) routerImage(cluster string) string {
	set := &appsv1.StatefulSet{}
	if err := admin.Get(fx.ctx, fx.key(cluster), set); err != nil {
		return err.Error()
	}
	for _, c := range set.Spec.Template.Spec.Containers {
		if c.Name == resource.ContainerName {
			return c.Image
		}
	}
	return ""
}

// A second operator that watches a namespace writes nothing there, and names the owning operator in an event. It takes over the
// namespace once the first operator has been gone long enough, and keeps it when the first one returns.
func TestTwoOperatorsOnOneNamespace(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.name, fx.image, fx.ownership = "first", "example.com/wamp-router:first", 4*time.Second
	fx.startOperator()
	cluster, realm := fx.cluster("demo", 1), fx.realm("realm1", "realm1", "demo")
	fx.create(cluster, realm)
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.Eventually(func() string { return fx.routerImage("demo") }).Should(Equal(fx.image))
	fx.Expect(fx.owner()).To(Equal("first"))

	second := fx.secondOperator("second", "example.com/wamp-router:second")
	second.startOperator()
	fx.Eventually(fx.events(cluster, "WampCluster")).Should(ContainElement("Warning OtherOperator Leave"))
	set := &appsv1.StatefulSet{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	fx.patch(cluster, `{"spec":{"replicas":2}}`)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}).Should(BeEquivalentTo(2))
	fx.Consistently(func() string { return fx.routerImage("demo") }, 2*fx.ownership).Should(Equal(fx.image))
	fx.Expect(fx.owner()).To(Equal("first"))
	fx.Expect(set.Generation).To(BeNumerically("<=", 3), "the StatefulSet was written again and again")

	fx.stop()
	fx.Consistently(func() string { return fx.routerImage("demo") }, fx.ownership/2).Should(Equal(fx.image), "a restart changes no owner")
	fx.Eventually(func() string { return fx.routerImage("demo") }).Should(Equal(second.image))
	fx.Expect(fx.owner()).To(Equal("second"))

	fx.startOperator()
	fx.Consistently(func() string { return fx.routerImage("demo") }, fx.ownership).Should(Equal(second.image))
	fx.create(fx.realm("realm2", "realm2", "demo"))
	fx.Eventually(fx.condition(fx.realm("realm2", "", ""), v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))

	// A user hands the namespace back to the first operator by editing the Lease.
	fx.patch(&coordinationv1.Lease{ObjectMeta: fx.meta(ownership.LeaseName)}, `{"spec":{"holderIdentity":"first"}}`)
	fx.Eventually(func() string { return fx.routerImage("demo") }).Should(Equal(fx.image))
	fx.Consistently(func() string { return fx.routerImage("demo") }, fx.ownership).Should(Equal(fx.image))
}
