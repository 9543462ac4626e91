package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// Every owned object gets the labels and annotations of spec.commonMetadata. Changes are applied without waiting for a resync.
func TestCommonMetadata(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.resync = time.Hour
	w.startOperator()
	cluster := w.cluster("demo", 1)
	cluster.Spec.CommonMetadata = &v1alpha1.CommonMetadata{
		Labels:      map[string]string{"app.kubernetes.io/part-of": "shop"},
		Annotations: map[string]string{"example.com/owner": "payments"},
	}
	w.create(cluster)
	set := &appsv1.StatefulSet{}
	w.Eventually(func() error { return admin.Get(w.ctx, w.key("demo"), set) }).Should(Succeed())
	keys := w.gossipKeys("demo")
	metadata := func() []metav1.ObjectMeta {
		set := &appsv1.StatefulSet{}
		w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
		all := []metav1.ObjectMeta{set.Spec.Template.ObjectMeta}
		for _, o := range w.clusterObjects("demo") {
			all = append(all, metav1.ObjectMeta{Name: o.GetName(), Labels: o.GetLabels(), Annotations: o.GetAnnotations()})
		}
		return all
	}
	w.Expect(metadata()).To(HaveEach(And(
		HaveField("Labels", HaveKeyWithValue("app.kubernetes.io/part-of", "shop")),
		HaveField("Annotations", HaveKeyWithValue("example.com/owner", "payments")))))

	w.patch(cluster, `{"spec":{"commonMetadata":{"labels":{"app.kubernetes.io/part-of":"billing"},"annotations":null}}}`)
	w.Eventually(metadata).Should(HaveEach(And(
		HaveField("Labels", HaveKeyWithValue("app.kubernetes.io/part-of", "billing")),
		HaveField("Annotations", Not(HaveKey("example.com/owner"))))))

	w.patch(cluster, `{"spec":{"commonMetadata":null}}`)
	w.Eventually(metadata).Should(HaveEach(HaveField("Labels", Not(HaveKey("app.kubernetes.io/part-of")))))
	w.Expect(w.gossipKeys("demo")).To(Equal(keys))
}
