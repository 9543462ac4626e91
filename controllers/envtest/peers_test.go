package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The peers file gives routers their number and an address for joining without DNS. The number rises before routers are added,
// and falls after they are removed. These changes restart no pod and cause no new snapshot.
func TestRoutersAreToldOfOneAnother(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionAllSides // scales at once, whereas Majority waits for each router
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	template, snapshot := fx.template("demo"), fx.snapshot("demo")

	service := &corev1.Service{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-peers"), service)).To(Succeed())
	published := func() v1alpha1.RouterPeers {
		cm, peers := &corev1.ConfigMap{}, v1alpha1.RouterPeers{}
		fx.Expect(admin.Get(fx.ctx, fx.key(resource.ConfigName("demo")), cm)).To(Succeed())
		fx.Expect(yaml.UnmarshalStrict([]byte(cm.Data[v1alpha1.RouterPeersFile]), &peers)).To(Succeed())
		return peers
	}
	fx.Expect(published()).To(And(HaveField("Replicas", BeEquivalentTo(3)), HaveField("NamePrefix", "demo-"),
		HaveField("Join", Equal([]string{service.Spec.ClusterIP + ":7946"})), HaveField("Founder", BeEmpty())))

	set := &appsv1.StatefulSet{}
	size := func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}
	fx.patch(cluster, `{"spec":{"replicas":5}}`)
	fx.Eventually(size).Should(BeEquivalentTo(5))
	fx.Expect(published().Replicas).To(BeEquivalentTo(5), "the peers file must be updated before the StatefulSet grows")

	fx.patch(cluster, `{"spec":{"replicas":2}}`)
	fx.Eventually(size).Should(BeEquivalentTo(2))
	fx.Expect(published().Replicas).To(BeNumerically(">=", 3), "the third router is still there")
	fx.deletePod("demo-2")
	fx.Eventually(func() int32 { return published().Replicas }).Should(BeEquivalentTo(2))
	fx.Expect(fx.template("demo")).To(Equal(template))
	fx.Expect(fx.snapshot("demo")).To(Equal(snapshot))
}
