package envtest

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The objects of a paused WampCluster stay unchanged, even after an operator restart. The status names the withheld changes,
// and all of them are applied when the pause ends.
func TestPause(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Annotations = map[string]string{v1alpha1.AnnotationRotateGossipKey: "first"}
	realm := fx.realm("realm1", "realm1", "demo")
	fx.create(cluster, realm)
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.patch(cluster, `{"spec":{"paused":true}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(be(metav1.ConditionFalse, "Paused"))
	fx.Expect(admin.Delete(fx.ctx, &corev1.Service{ObjectMeta: fx.meta("demo")})).To(Succeed())
	fx.Expect(admin.Delete(fx.ctx, &corev1.ConfigMap{ObjectMeta: fx.meta("demo-config")})).To(Succeed())
	versions := func() []string {
		var all []string
		for _, o := range fx.clusterObjects("demo") {
			all = append(all, fmt.Sprintf("%T %s %s", o, o.GetName(), o.GetResourceVersion()))
		}
		return all
	}
	before := versions()

	fx.stop()
	fx.patch(cluster, `{"spec":{"image":"example.com/wamp-router:next"}}`)
	added := fx.realm("realm2", "realm2", "demo")
	fx.create(added)
	fx.startOperator()
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "Paused"))
	fx.Eventually(fx.condition(added, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	fx.Expect(fx.condition(realm, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))
	fx.Expect(versions()).To(Equal(before))
	fx.Expect(cluster.Status.GossipKey).To(HaveValue(HaveField("Rotated", "first")))

	fx.patch(cluster, `{"spec":{"paused":null}}`)
	fx.Eventually(fx.served("demo", 1, added, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), &corev1.Service{}) }).Should(Succeed())
}

// A backup lacks the Services and the routers' ConfigMap. The operator creates them for a paused WampCluster too, and then
// leaves them alone.
func TestPausedClusterIsRestored(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), &appsv1.StatefulSet{}) }).Should(Succeed())
	files := func() (map[string]string, error) {
		cm := &corev1.ConfigMap{}
		err := admin.Get(fx.ctx, fx.key("demo-config"), cm)
		return cm.Data, err
	}
	hash := fx.snapshot("demo")
	before, err := files()
	fx.Expect(err).NotTo(HaveOccurred())
	service := func(name string) (corev1.ServiceSpec, error) {
		found := &corev1.Service{}
		err := admin.Get(fx.ctx, fx.key(name), found)
		return found.Spec, err
	}
	oldPeers, err := service("demo-peers")
	fx.Expect(err).NotTo(HaveOccurred())
	fx.stop()

	fx.patch(cluster, `{"spec":{"paused":true,"replicas":5}}`)
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
	for _, object := range append(fx.clusterObjects("demo"), cluster) {
		if object.GetLabels()["velero.io/exclude-from-backup"] == "true" {
			fx.Expect(admin.Delete(fx.ctx, object)).To(Succeed())
		} else {
			fx.restore(object)
		}
	}
	fx.Expect(files()).Error().To(HaveOccurred())
	fx.Expect(service("demo")).Error().To(HaveOccurred())
	fx.startOperator()
	for _, name := range []string{"demo", "demo-headless", "demo-peers"} {
		fx.Eventually(service).WithArguments(name).Should(HaveField("Selector", Not(BeEmpty())), name)
	}
	peers, err := service("demo-peers")
	fx.Expect(err).NotTo(HaveOccurred())
	before[v1alpha1.RouterPeersFile] = strings.Replace(before[v1alpha1.RouterPeersFile], oldPeers.ClusterIP, peers.ClusterIP, 1)
	fx.Eventually(files).Should(Equal(before))

	fx.patch(cluster, `{"spec":{"drainTimeout":"7s","service":{"port":80}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("ObservedGeneration", cluster.Generation))
	fx.Expect(files()).To(Equal(before))
	fx.Expect(service("demo")).To(HaveField("Ports", ConsistOf(HaveField("Port", BeEquivalentTo(8080)))))
	fx.Expect(cluster.Status.SnapshotHash).To(Equal(hash), "the restored snapshot is up to date")
}
