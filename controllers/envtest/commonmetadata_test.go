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
	fx := newFixtureWithoutOperator(t)
	fx.resync = time.Hour
	fx.startOperator()
	cluster := fx.cluster("demo", 1)
	cluster.Spec.CommonMetadata = &v1alpha1.CommonMetadata{
		Labels:      map[string]string{"app.kubernetes.io/part-of": "shop"},
		Annotations: map[string]string{"example.com/owner": "payments"},
	}
	fx.create(cluster)
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), set) }).Should(Succeed())
	keys := fx.gossipKeys("demo")
	metadata := func() []metav1.ObjectMeta {
		set := &appsv1.StatefulSet{}
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		all := []metav1.ObjectMeta{set.Spec.Template.ObjectMeta}
		for _, o := range fx.clusterObjects("demo") {
			all = append(all, metav1.ObjectMeta{Name: o.GetName(), Labels: o.GetLabels(), Annotations: o.GetAnnotations()})
		}
		return all
	}
	fx.Expect(metadata()).To(HaveEach(And(
		HaveField("Labels", HaveKeyWithValue("app.kubernetes.io/part-of", "shop")),
		HaveField("Annotations", HaveKeyWithValue("example.com/owner", "payments")))))

	fx.patch(cluster, `{"spec":{"commonMetadata":{"labels":{"app.kubernetes.io/part-of":"billing"},"annotations":null}}}`)
	fx.Eventually(metadata).Should(HaveEach(And(
		HaveField("Labels", HaveKeyWithValue("app.kubernetes.io/part-of", "billing")),
		HaveField("Annotations", Not(HaveKey("example.com/owner"))))))

	fx.patch(cluster, `{"spec":{"commonMetadata":null}}`)
	fx.Eventually(metadata).Should(HaveEach(HaveField("Labels", Not(HaveKey("app.kubernetes.io/part-of")))))
	fx.Expect(fx.gossipKeys("demo")).To(Equal(keys))
}
