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
	w := newWorld(t, otherTeam)
	w.grantAdoption()
	cluster := w.cluster("demo", 0)
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	realm := w.realm("realm1", "realm1", "demo")
	service := w.wampService("billing", "com.billing.")
	stray := w.procedure("stray", "com.billing.charge", "demo", v1alpha1.InvokeRoundRobin)
	rival := w.realm("realm1", "realm1", "demo")
	rival.Namespace = otherTeam
	rival.Spec.ClusterRef.Namespace = w.namespace
	accepted := func(object client.Object) func() metav1.Condition {
		return w.condition(object, v1alpha1.ConditionAccepted)
	}
	nextSecond := func(after client.Object) {
		w.Eventually(func() int64 { return metav1.Now().Unix() }).Should(BeNumerically(">", after.GetCreationTimestamp().Unix()))
	}
	expectWinners := func() {
		t.Helper()
		w.Eventually(accepted(realm)).Should(be(metav1.ConditionTrue, "Accepted"))
		w.Eventually(accepted(service)).Should(be(metav1.ConditionTrue, "Accepted"))
		w.Eventually(accepted(rival)).Should(And(be(metav1.ConditionFalse, "Conflict"), HaveField("Message", HavePrefix("The older"))))
		w.Eventually(accepted(stray)).Should(be(metav1.ConditionFalse, "Conflict"))
	}
	w.create(cluster, realm, service)
	nextSecond(service)
	w.create(stray, rival)
	expectWinners()
	record := &corev1.ConfigMap{}
	w.Eventually(func() string {
		_ = admin.Get(w.ctx, w.key("demo-winners"), record)
		return record.Data["winners.json"]
	}).Should(And(ContainSubstring("WampRealm"), ContainSubstring("WampService")))
	w.Expect(record.OwnerReferences).To(BeEmpty(), "the garbage collector would delete a restored copy")

	w.stop()
	for _, object := range w.clusterObjects("demo") {
		w.Expect(admin.Delete(w.ctx, object)).To(Succeed())
	}
	for _, object := range []client.Object{cluster, realm, service, stray, rival} {
		w.Expect(admin.Delete(w.ctx, object)).To(Succeed())
	}
	recreate := func(objects ...client.Object) {
		for _, object := range objects {
			object.SetUID("")
			object.SetResourceVersion("")
			object.SetOwnerReferences(nil)
			object.SetManagedFields(nil)
			w.create(object)
		}
	}
	recreate(record, cluster, stray, rival)
	w.startOperator(otherTeam)
	w.Eventually(accepted(rival)).Should(And(be(metav1.ConditionFalse, "Conflict"), HaveField("Message", ContainSubstring("before the restore"))))
	nextSecond(rival)
	recreate(realm, service)
	expectWinners()

	// Outside a restore, deleting the winner of a conflict lets the other object be accepted.
	w.Expect(admin.Delete(w.ctx, service)).To(Succeed())
	w.Eventually(accepted(stray)).Should(be(metav1.ConditionTrue, "Accepted"))
	recreate(service)
	w.Eventually(accepted(service)).Should(be(metav1.ConditionFalse, "Conflict"))

	w.Eventually(func() string {
		w.Expect(admin.Get(w.ctx, w.key("demo-winners"), record)).To(Succeed())
		return record.Data["winners.json"]
	}).Should(ContainSubstring("WampProcedure"))
	w.Expect(admin.Delete(w.ctx, cluster)).To(Succeed())
	w.Eventually(func() []metav1.OwnerReference {
		w.Expect(admin.Get(w.ctx, w.key("demo-winners"), record)).To(Succeed())
		return record.OwnerReferences
	}).Should(ConsistOf(HaveField("UID", cluster.UID)), "the record must be owned by its WampCluster")
}

func TestWarningAboutRefusedWinnersEndsWithThem(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.refuse(apierrors.NewBadRequest("denied"), func(request *http.Request) bool {
		return strings.HasSuffix(request.URL.Path, "/demo-winners")
	})
	cluster := w.cluster("demo", 1)
	winner := w.realm("first", "realm1", "demo")
	w.create(cluster, winner, w.realm("second", "realm1", "demo"))
	w.startOperator()
	w.startPods("demo", 1)
	ready := w.served("demo", 1, cluster, v1alpha1.ConditionReady)
	w.Eventually(ready).Should(HaveField("Message", ContainSubstring("refuses ConfigMap demo-winners")))
	w.Expect(admin.Delete(w.ctx, winner)).To(Succeed())
	w.Eventually(ready).Should(HaveField("Message", "The router is ready."))
}
