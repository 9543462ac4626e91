package envtest

import (
	"fmt"
	"regexp"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

const nextImage = "example.com/wamp-router:next"

var forceCommand = regexp.MustCompile(`kubectl annotate --overwrite --namespace (\S+) wampcluster (\S+) (\S+)=(\S+)$`)

// followAdvice applies the annotation that the kubectl command at the end of message would set.
func (w *world) followAdvice(message string) {
	w.t.Helper()
	command := forceCommand.FindStringSubmatch(message)
	w.Expect(command).NotTo(BeNil(), message)
	cluster := &v1alpha1.WampCluster{ObjectMeta: metav1.ObjectMeta{Namespace: command[1], Name: command[2]}}
	w.patch(cluster, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, command[3], command[4]))
}

func TestUpdateWithoutRoomIsStalled(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster := w.cluster("demo", 1)
	w.create(cluster)
	w.ready(cluster)
	before, _ := w.pods("demo", 1)
	quota := w.quotaWith("memory", "{hard: {requests.memory: 512Mi}}", "{requests.memory: 64Mi}")
	large := w.template("demo")
	large.Spec.Containers[0].Resources = parsed[corev1.ResourceRequirements](w, "{requests: {memory: 1Gi}}")
	w.Eventually(func() error { return admitted(t, w.namespace, large) }).Should(MatchError(ContainSubstring("exceeded quota")))

	w.patch(cluster, `{"spec":{"pod":{"resources":{"requests":{"memory":"1Gi"}}}}}`)
	stalled := w.condition(cluster, v1alpha1.ConditionStalled)
	w.Eventually(stalled).Should(And(be(metav1.ConditionTrue, "NoRoom"),
		HaveField("Message", And(ContainSubstring("ResourceQuota memory"), ContainSubstring("raise the quota"), Not(ContainSubstring("anyway"))))))
	w.Eventually(w.events(cluster, v1alpha1.KindWampCluster)).Should(ContainElement(HavePrefix("Warning NoRoom")))
	after, _ := w.pods("demo", 1)
	w.Expect(after).To(Equal(before))

	// The operator still has a cached result that the quota has no room. The force-update annotation must skip that check.
	w.Expect(admin.Delete(w.ctx, quota)).To(Succeed())
	w.Eventually(func() error { return admitted(t, w.namespace, large) }).Should(Succeed())
	w.patch(cluster, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.AnnotationForceUpdate, w.set("demo")().Status.UpdateRevision))
	w.ready(cluster)
	w.Expect(stalled()).To(be(metav1.ConditionFalse, "NotStalled"))
}

// platformBudget creates a second PodDisruptionBudget for the routers of the WampCluster demo, which allows evictions.
func (w *world) platformBudget() {
	w.t.Helper()
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: w.meta("platform"), Spec: policyv1.PodDisruptionBudgetSpec{
		MaxUnavailable: new(intstr.FromInt32(1)),
		Selector:       &metav1.LabelSelector{MatchLabels: resource.Selector("demo")},
	}}
	w.create(budget)
	budget.Status = policyv1.PodDisruptionBudgetStatus{ObservedGeneration: budget.Generation, DisruptionsAllowed: 10}
	w.Expect(admin.Status().Update(w.ctx, budget)).To(Succeed())
}

func TestSecondBudget(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster := w.cluster("demo", 2)
	w.create(cluster)
	w.ready(cluster)
	w.platformBudget()
	stalled := w.condition(cluster, v1alpha1.ConditionStalled)
	byBudgets := And(be(metav1.ConditionTrue, "DisruptionBudget"), HaveField("Message", ContainSubstring("(demo, platform)")))

	w.patch(cluster, `{"spec":{"image":"`+nextImage+`"}}`)
	w.Eventually(stalled).Should(byBudgets)
	w.Eventually(w.events(cluster, v1alpha1.KindWampCluster)).Should(ContainElement(HavePrefix("Warning DisruptionBudget")))
	w.followAdvice(stalled().Message)
	w.Eventually(w.imagesOf("demo", 2)).Should(Equal(all(2, nextImage)))
	w.ready(cluster)

	// The next update stalls again, because the force-update annotation applies to one update only.
	w.patch(cluster, `{"spec":{"image":null}}`)
	w.Eventually(stalled).Should(byBudgets)
	w.patch(cluster, `{"spec":{"podDisruptionBudget":{"mode":"None"}}}`)
	w.Eventually(w.imagesOf("demo", 2)).Should(Equal(all(2, routerImage)))
	w.ready(cluster)
	w.Expect(admin.Get(w.ctx, w.key("demo"), &policyv1.PodDisruptionBudget{})).To(Satisfy(apierrors.IsNotFound))
}

func TestBudgetThatTheOperatorMayNotDelete(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.withoutUpdateRights()
	w.startOperator()
	w.startKubernetes()
	cluster := w.cluster("demo", 1)
	w.create(cluster)
	w.ready(cluster)
	ready := w.condition(cluster, v1alpha1.ConditionReady)
	w.patch(cluster, `{"spec":{"podDisruptionBudget":{"mode":"None"}}}`)
	w.Eventually(ready).Should(And(be(metav1.ConditionTrue, "Ready"), HaveField("Message", ContainSubstring("stays until you delete it"))))
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: w.meta("demo")}
	w.Expect(admin.Delete(w.ctx, budget)).To(Succeed())
	w.Eventually(ready).Should(HaveField("Message", Not(ContainSubstring("Warning"))))
	w.Expect(admin.Get(w.ctx, w.key("demo"), budget)).To(Satisfy(apierrors.IsNotFound))
}
