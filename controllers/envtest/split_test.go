package envtest

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A snapshot that outgrows one ConfigMap continues in a second one, without a change to the pod template. Foreign keys beside a
// part are removed, and a restarted operator changes nothing. When the snapshot fits again, the second ConfigMap is emptied and
// the first has its original content.
func TestSplitSnapshot(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	fx.create(cluster, fx.largeRealm("a", "demo"), fx.largeRealm("b", "demo"))
	fx.startPods("demo", 1)
	programmed := func() metav1.Condition {
		fx.deliverSnapshot("demo", 1)
		return fx.condition(cluster, v1alpha1.ConditionProgrammed)()
	}
	realms := func() int32 {
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(cluster), cluster)).To(Succeed())
		return cluster.Status.Realms
	}
	fx.Eventually(realms).Should(BeEquivalentTo(2))
	fx.Eventually(programmed).Should(be(metav1.ConditionTrue, "Programmed"))
	whole, template := fx.parts("demo"), fx.template("demo")
	fx.Expect(whole).To(HaveLen(1))
	fx.Expect(string(whole[0])).To(HavePrefix(v1alpha1.SnapshotHeader + "\n---\n"))

	third := fx.largeRealm("c", "demo")
	fx.create(third)
	fx.Eventually(func() int { return len(fx.parts("demo")) }).Should(Equal(2))
	fx.Eventually(realms).Should(BeEquivalentTo(3))
	fx.Eventually(programmed).Should(be(metav1.ConditionTrue, "Programmed"))
	fx.Expect(fx.template("demo")).To(Equal(template), "a snapshot that is split restarts no router")

	second := func() *corev1.ConfigMap {
		cm := &corev1.ConfigMap{}
		fx.Expect(admin.Get(fx.ctx, fx.key(resource.SnapshotName("demo", 1)), cm)).To(Succeed())
		return cm
	}
	fx.Expect(admin.Patch(fx.ctx, second(), client.RawPatch(types.MergePatchType, []byte(`{"data":{"foreign.yaml":"kind: WampRealm"}}`)))).To(Succeed())
	fx.Eventually(func() map[string]string { return second().Data }).Should(And(HaveLen(1), HaveKey("snapshot-1.yaml")))

	fx.stop()
	before := fx.ownedVersions("demo")
	fx.startOperator()
	fx.Eventually(fx.clusterMetrics("demo")).Should(And(HaveKeyWithValue("wamp_operator_snapshot_parts", 2.0), HaveKeyWithValue("wamp_operator_router_streams open", 1.0)))
	fx.Consistently(func() map[string]string { return fx.ownedVersions("demo") }, "1s").Should(Equal(before), "a restarted operator must change nothing")

	fx.Expect(admin.Delete(fx.ctx, third)).To(Succeed())
	fx.Eventually(func() [][]byte { return fx.parts("demo") }).Should(Equal(whole))
	fx.Eventually(func() map[string]string { return second().Data }).Should(BeEmpty())
	fx.Eventually(programmed).Should(be(metav1.ConditionTrue, "Programmed"))
}

// largeRealm returns a realm whose document has about 400 kB.
func (fx *fixture) largeRealm(name, cluster string) *v1alpha1.WampRealm {
	realm := fx.realm(name, name, cluster)
	for role := range 10 {
		r := v1alpha1.Role{Name: fmt.Sprintf("role%d", role)}
		for i := range 128 {
			r.Permissions = append(r.Permissions, v1alpha1.Permission{
				URI: fmt.Sprintf("com.example.p%d.%s", i, strings.Repeat("x", 220)), Allow: []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister},
			})
		}
		realm.Spec.Roles = append(realm.Spec.Roles, r)
	}
	return realm
}
