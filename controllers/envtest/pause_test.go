package envtest

import (
	"fmt"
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
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	cluster.Annotations = map[string]string{v1alpha1.AnnotationRotateGossipKey: "first"}
	realm := w.realm("realm1", "realm1", "demo")
	w.create(cluster, realm)
	w.startPods("demo", 1)
	w.Eventually(w.served("demo", 1, realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.patch(cluster, `{"spec":{"paused":true}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(be(metav1.ConditionFalse, "Paused"))
	w.Expect(admin.Delete(w.ctx, &corev1.Service{ObjectMeta: w.meta("demo")})).To(Succeed())
	w.Expect(admin.Delete(w.ctx, &corev1.ConfigMap{ObjectMeta: w.meta("demo-config")})).To(Succeed())
	versions := func() []string {
		var all []string
		for _, o := range w.clusterObjects("demo") {
			all = append(all, fmt.Sprintf("%T %s %s", o, o.GetName(), o.GetResourceVersion()))
		}
		return all
	}
	before := versions()

	w.stop()
	w.patch(cluster, `{"spec":{"image":"example.com/wamp-router:next"}}`)
	added := w.realm("realm2", "realm2", "demo")
	w.create(added)
	w.startOperator()
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "Paused"))
	w.Eventually(w.condition(added, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	w.Expect(w.condition(realm, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))
	w.Expect(versions()).To(Equal(before))
	w.Expect(cluster.Status.GossipKey).To(HaveValue(HaveField("Rotated", "first")))

	w.patch(cluster, `{"spec":{"paused":null}}`)
	w.Eventually(w.served("demo", 1, added, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	w.Eventually(func() error { return admin.Get(w.ctx, w.key("demo"), &corev1.Service{}) }).Should(Succeed())
}

// A backup lacks the routers' ConfigMap. The operator creates it for a paused WampCluster too, and then leaves it alone.
func TestPausedClusterIsRestored(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 3)
	w.create(cluster)
	w.Eventually(func() error { return admin.Get(w.ctx, w.key("demo"), &appsv1.StatefulSet{}) }).Should(Succeed())
	files := func() (map[string]string, error) {
		cm := &corev1.ConfigMap{}
		err := admin.Get(w.ctx, w.key("demo-config"), cm)
		return cm.Data, err
	}
	hash := w.snapshot("demo")
	before, err := files()
	w.Expect(err).NotTo(HaveOccurred())
	w.stop()

	w.patch(cluster, `{"spec":{"paused":true,"replicas":5}}`)
	w.Expect(admin.Get(w.ctx, w.key("demo"), cluster)).To(Succeed())
	for _, object := range append(w.clusterObjects("demo"), cluster) {
		if object.GetLabels()["velero.io/exclude-from-backup"] == "true" {
			w.Expect(admin.Delete(w.ctx, object)).To(Succeed())
		} else {
			w.restore(object)
		}
	}
	w.Expect(files()).Error().To(HaveOccurred())
	w.startOperator()
	w.Eventually(files).Should(Equal(before))

	w.patch(cluster, `{"spec":{"drainTimeout":"7s"}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("ObservedGeneration", cluster.Generation))
	w.Expect(files()).To(Equal(before))
	w.Expect(cluster.Status.SnapshotHash).To(Equal(hash), "the restored snapshot is up to date")
}
