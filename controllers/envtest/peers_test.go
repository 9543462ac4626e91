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
	w := newWorld(t)
	cluster := w.cluster("demo", 3)
	w.create(cluster)
	w.startPods("demo", 3)
	w.Eventually(w.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	template, snapshot := w.template("demo"), w.snapshot("demo")

	service := &corev1.Service{}
	w.Expect(admin.Get(w.ctx, w.key("demo-peers"), service)).To(Succeed())
	told := func() v1alpha1.RouterPeers {
		cm, peers := &corev1.ConfigMap{}, v1alpha1.RouterPeers{}
		w.Expect(admin.Get(w.ctx, w.key(resource.ConfigName("demo")), cm)).To(Succeed())
		w.Expect(yaml.UnmarshalStrict([]byte(cm.Data[v1alpha1.RouterPeersFile]), &peers)).To(Succeed())
		return peers
	}
	w.Expect(told()).To(And(HaveField("Replicas", BeEquivalentTo(3)), HaveField("NamePrefix", "demo-"),
		HaveField("Join", Equal([]string{service.Spec.ClusterIP + ":7946"})), HaveField("Founder", BeEmpty())))

	set := &appsv1.StatefulSet{}
	size := func() int32 {
		w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}
	w.patch(cluster, `{"spec":{"replicas":5}}`)
	w.Eventually(size).Should(BeEquivalentTo(5))
	w.Expect(told().Replicas).To(BeEquivalentTo(5), "the peers file must be updated before the StatefulSet grows")

	w.patch(cluster, `{"spec":{"replicas":2}}`)
	w.Eventually(size).Should(BeEquivalentTo(2))
	w.Expect(told().Replicas).To(BeNumerically(">=", 3), "the third router is still there")
	w.deletePod("demo-2")
	w.Eventually(func() int32 { return told().Replicas }).Should(BeEquivalentTo(2))
	w.Expect(w.template("demo")).To(Equal(template))
	w.Expect(w.snapshot("demo")).To(Equal(snapshot))
}
