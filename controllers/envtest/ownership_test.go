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

// beside returns a world for a second operator that watches the same namespace, with its own name and router image.
func (w *world) beside(name, image string) *world {
	return &world{WithT: w.WithT, t: w.t, ctx: w.ctx, namespace: w.namespace, routers: w.routers,
		name: name, image: image, ownership: w.ownership}
}

func (w *world) owner() string {
	lease := &coordinationv1.Lease{}
	if err := admin.Get(w.ctx, w.key(ownership.LeaseName), lease); err != nil {
		return err.Error()
	}
	return *lease.Spec.HolderIdentity
}

func (w *world) routerImage(cluster string) string {
	set := &appsv1.StatefulSet{}
	if err := admin.Get(w.ctx, w.key(cluster), set); err != nil {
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
	w := newQuietWorld(t)
	w.name, w.image, w.ownership = "first", "example.com/wamp-router:first", 4*time.Second
	w.startOperator()
	cluster, realm := w.cluster("demo", 1), w.realm("realm1", "realm1", "demo")
	w.create(cluster, realm)
	w.Eventually(w.condition(realm, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	w.Eventually(func() string { return w.routerImage("demo") }).Should(Equal(w.image))
	w.Expect(w.owner()).To(Equal("first"))

	second := w.beside("second", "example.com/wamp-router:second")
	second.startOperator()
	w.Eventually(w.events(cluster, "WampCluster")).Should(ContainElement("Warning OtherOperator Leave"))
	set := &appsv1.StatefulSet{}
	w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
	w.patch(cluster, `{"spec":{"replicas":2}}`)
	w.Eventually(func() int32 {
		w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}).Should(BeEquivalentTo(2))
	w.Consistently(func() string { return w.routerImage("demo") }, 2*w.ownership).Should(Equal(w.image))
	w.Expect(w.owner()).To(Equal("first"))
	w.Expect(set.Generation).To(BeNumerically("<=", 3), "the StatefulSet was written again and again")

	w.stop()
	w.Consistently(func() string { return w.routerImage("demo") }, w.ownership/2).Should(Equal(w.image), "a restart changes no owner")
	w.Eventually(func() string { return w.routerImage("demo") }).Should(Equal(second.image))
	w.Expect(w.owner()).To(Equal("second"))

	w.startOperator()
	w.Consistently(func() string { return w.routerImage("demo") }, w.ownership).Should(Equal(second.image))
	w.create(w.realm("realm2", "realm2", "demo"))
	w.Eventually(w.condition(w.realm("realm2", "", ""), v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))

	// A user hands the namespace back to the first operator by editing the Lease.
	w.patch(&coordinationv1.Lease{ObjectMeta: w.meta(ownership.LeaseName)}, `{"spec":{"holderIdentity":"first"}}`)
	w.Eventually(func() string { return w.routerImage("demo") }).Should(Equal(w.image))
	w.Consistently(func() string { return w.routerImage("demo") }, w.ownership).Should(Equal(w.image))
}
