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
func (fx *fixture) followAdvice(message string) {
	fx.t.Helper()
	command := forceCommand.FindStringSubmatch(message)
	fx.Expect(command).NotTo(BeNil(), message)
	cluster := &v1alpha1.WampCluster{Namespace: command[1], Name: command[2]}
	fx.patch(cluster, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, command[3], command[4]))
}

func TestUpdateWithoutRoomIsStalled(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.ready(cluster)
	before, _ := fx.pods("demo", 1)
	quota := fx.quotaWith("memory", "{hard: {requests.memory: 512Mi}}", "{requests.memory: 64Mi}")
	large := fx.template("demo")
	large.Spec.Containers[0].Resources = parsed[corev1.ResourceRequirements](fx, "{requests: {memory: 1Gi}}")
	fx.Eventually(func() error { return admitted(t, fx.namespace, large) }).Should(MatchError(ContainSubstring("exceeded quota")))

	fx.patch(cluster, `{"spec":{"pod":{"resources":{"requests":{"memory":"1Gi"}}}}}`)
	stalled := fx.condition(cluster, v1alpha1.ConditionStalled)
	fx.Eventually(stalled).Should(And(be(metav1.ConditionTrue, "NoRoom"),
		HaveField("Message", And(ContainSubstring("ResourceQuota memory"), ContainSubstring("raise the quota"), Not(ContainSubstring("anyway"))))))
	fx.Eventually(fx.events(cluster, v1alpha1.KindWampCluster)).Should(ContainElement(HavePrefix("Warning NoRoom")))
	after, _ := fx.pods("demo", 1)
	fx.Expect(after).To(Equal(before))

	// The operator still has a cached result that the quota has no room. The force-update annotation must skip that check.
	fx.Expect(admin.Delete(fx.ctx, quota)).To(Succeed())
	fx.Eventually(func() error { return admitted(t, fx.namespace, large) }).Should(Succeed())
	fx.patch(cluster, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.AnnotationForceUpdate, fx.set("demo")().Status.UpdateRevision))
	fx.ready(cluster)
	fx.Expect(stalled()).To(be(metav1.ConditionFalse, "NotStalled"))
}

// platformBudget creates a second PodDisruptionBudget for the routers of the WampCluster demo, which allows evictions.
func (fx *fixture) platformBudget() {
	fx.t.Helper()
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("platform"), Spec: policyv1.PodDisruptionBudgetSpec{
		MaxUnavailable: new(intstr.FromInt32(1)),
		Selector:       &metav1.LabelSelector{MatchLabels: resource.Selector("demo")},
	}}
	fx.create(budget)
	budget.Status = policyv1.PodDisruptionBudgetStatus{ObservedGeneration: budget.Generation, DisruptionsAllowed: 10}
	fx.Expect(admin.Status().Update(fx.ctx, budget)).To(Succeed())
}

func TestSecondBudget(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 2)
	fx.create(cluster)
	fx.ready(cluster)
	fx.platformBudget()
	stalled := fx.condition(cluster, v1alpha1.ConditionStalled)
	byBudgets := And(be(metav1.ConditionTrue, "DisruptionBudget"), HaveField("Message", ContainSubstring("(demo, platform)")))

	fx.patch(cluster, `{"spec":{"image":"`+nextImage+`"}}`)
	fx.Eventually(stalled).Should(byBudgets)
	fx.Eventually(fx.events(cluster, v1alpha1.KindWampCluster)).Should(ContainElement(HavePrefix("Warning DisruptionBudget")))
	fx.followAdvice(stalled().Message)
	fx.Eventually(fx.imagesOf("demo", 2)).Should(Equal(all(2, nextImage)))
	fx.ready(cluster)

	// The next update stalls again, because the force-update annotation applies to one update only.
	fx.patch(cluster, `{"spec":{"image":null}}`)
	fx.Eventually(stalled).Should(byBudgets)
	fx.patch(cluster, `{"spec":{"podDisruptionBudget":{"mode":"None"}}}`)
	fx.Eventually(fx.imagesOf("demo", 2)).Should(Equal(all(2, routerImage)))
	fx.ready(cluster)
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), &policyv1.PodDisruptionBudget{})).To(Satisfy(apierrors.IsNotFound))
}

func TestBudgetThatTheOperatorMayNotDelete(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.withoutUpdateRights()
	fx.startOperator()
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.ready(cluster)
	ready := fx.condition(cluster, v1alpha1.ConditionReady)
	fx.patch(cluster, `{"spec":{"podDisruptionBudget":{"mode":"None"}}}`)
	fx.Eventually(ready).Should(And(be(metav1.ConditionTrue, "Ready"), HaveField("Message", ContainSubstring("stays until you delete it"))))
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("demo")}
	fx.Expect(admin.Delete(fx.ctx, budget)).To(Succeed())
	fx.Eventually(ready).Should(HaveField("Message", Not(ContainSubstring("Warning"))))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), budget)).To(Satisfy(apierrors.IsNotFound))
}
