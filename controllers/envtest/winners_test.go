package envtest

import (
	"net/http"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The same objects win their conflicts after a restore from a backup, even if the losing objects are restored first. The realm is never
// served for another team.
func TestRestoreKeepsTheWinners(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	otherTeam := newNamespace(t, nil)
	fx := newFixture(t, otherTeam)
	fx.grantAdoption()
	cluster := fx.cluster("demo", 0)
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	realm := fx.realm("realm1", "realm1", "demo")
	service := fx.wampService("billing", "com.billing.")
	stray := fx.procedure("stray", "com.billing.charge", "demo", v1alpha1.InvokeRoundRobin)
	rival := fx.realm("realm1", "realm1", "demo")
	rival.Namespace = otherTeam
	rival.Spec.ClusterRef.Namespace = fx.namespace
	accepted := func(object client.Object) func() metav1.Condition {
		return fx.condition(object, v1alpha1.ConditionAccepted)
	}
	nextSecond := func(after client.Object) {
		fx.Eventually(func() int64 { return metav1.Now().Unix() }).Should(BeNumerically(">", after.GetCreationTimestamp().Unix()))
	}
	expectWinners := func() {
		t.Helper()
		fx.Eventually(accepted(realm)).Should(be(metav1.ConditionTrue, "Accepted"))
		fx.Eventually(accepted(service)).Should(be(metav1.ConditionTrue, "Accepted"))
		fx.Eventually(accepted(rival)).Should(And(be(metav1.ConditionFalse, "Conflict"), HaveField("Message", HavePrefix("The older"))))
		fx.Eventually(accepted(stray)).Should(be(metav1.ConditionFalse, "Conflict"))
	}
	fx.create(cluster, realm, service)
	nextSecond(service)
	fx.create(stray, rival)
	expectWinners()
	record := &corev1.ConfigMap{}
	fx.Eventually(func() string {
		_ = admin.Get(fx.ctx, fx.key("demo-winners"), record)
		return record.Data["winners.json"]
	}).Should(And(ContainSubstring("WampRealm"), ContainSubstring("WampService")))
	fx.Expect(record.OwnerReferences).To(BeEmpty(), "the garbage collector would delete a restored copy")

	fx.stop()
	for _, object := range fx.clusterObjects("demo") {
		fx.Expect(admin.Delete(fx.ctx, object)).To(Succeed())
	}
	for _, object := range []client.Object{cluster, realm, service, stray, rival} {
		fx.Expect(admin.Delete(fx.ctx, object)).To(Succeed())
	}
	recreate := func(objects ...client.Object) {
		for _, object := range objects {
			object.SetUID("")
			object.SetResourceVersion("")
			object.SetOwnerReferences(nil)
			object.SetManagedFields(nil)
			fx.create(object)
		}
	}
	recreate(record, cluster, stray, rival)
	fx.startOperator(otherTeam)
	fx.Eventually(accepted(rival)).Should(And(be(metav1.ConditionFalse, "Conflict"), HaveField("Message", ContainSubstring("before the restore"))))
	nextSecond(rival)
	recreate(realm, service)
	expectWinners()

	// Outside a restore, deleting the winner of a conflict lets the other object be accepted.
	fx.Expect(admin.Delete(fx.ctx, service)).To(Succeed())
	fx.Eventually(accepted(stray)).Should(be(metav1.ConditionTrue, "Accepted"))
	recreate(service)
	fx.Eventually(accepted(service)).Should(be(metav1.ConditionFalse, "Conflict"))

	fx.Eventually(func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-winners"), record)).To(Succeed())
		return record.Data["winners.json"]
	}).Should(ContainSubstring("WampProcedure"))
	fx.Expect(admin.Delete(fx.ctx, cluster)).To(Succeed())
	fx.Eventually(func() []metav1.OwnerReference {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-winners"), record)).To(Succeed())
		return record.OwnerReferences
	}).Should(ConsistOf(HaveField("UID", cluster.UID)), "the record must be owned by its WampCluster")
}

func TestWarningAboutRefusedWinnersEndsWithThem(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.refuse(apierrors.NewBadRequest("denied"), func(request *http.Request) bool {
		return strings.HasSuffix(request.URL.Path, "/demo-winners")
	})
	cluster := fx.cluster("demo", 1)
	winner := fx.realm("first", "realm1", "demo")
	fx.create(cluster, winner, fx.realm("second", "realm1", "demo"))
	fx.startOperator()
	fx.startPods("demo", 1)
	ready := fx.served("demo", 1, cluster, v1alpha1.ConditionReady)
	fx.Eventually(ready).Should(HaveField("Message", ContainSubstring("refuses ConfigMap demo-winners")))
	fx.Expect(admin.Delete(fx.ctx, winner)).To(Succeed())
	fx.Eventually(ready).Should(HaveField("Message", "The router is ready."))
}
