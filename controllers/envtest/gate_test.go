package envtest

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// release creates a ReplicaSet of the Deployment billing, with a later creation timestamp than the previous ones.
func (fx *fixture) release(name string) *appsv1.ReplicaSet {
	began := metav1.Now().Unix()
	fx.Eventually(func() int64 { return metav1.Now().Unix() }).Should(BeNumerically(">", began))
	labels := map[string]string{"release": name}
	set := &appsv1.ReplicaSet{ObjectMeta: fx.meta(name), Spec: appsv1.ReplicaSetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: labels},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: fx.calleePod(name, "").Spec},
	}}
	set.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: "billing", UID: types.UID(fx.namespace), Controller: new(true)}}
	fx.create(set)
	return set
}

// podOf runs a pod of a release, with the address that instancesOf gives the instance at index i.
func (fx *fixture) podOf(set *appsv1.ReplicaSet, name string, i int) *corev1.Pod {
	pod := fx.calleePod(name, "node-1")
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("ReplicaSet"))}
	fx.runPod(pod, fmt.Sprintf("10.1.0.%d", i+1))
	return pod
}

// gate polls the status and the message of a pod's readiness gate.
func (fx *fixture) gate(pod *corev1.Pod) func() string {
	return func() string {
		var stored corev1.Pod
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(pod), &stored)).To(Succeed())
		for _, condition := range stored.Status.Conditions {
			if condition.Type == registeredGate {
				return string(condition.Status) + ": " + condition.Message
			}
		}
		return ""
	}
}

// In a pool, a pod of a later release passes the readiness gate only with all procedures that the earlier release serves. A pod
// of a rollback needs only those that the manifest lists.
func TestGateOfAPool(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	billing := fx.wampService("billing", "com.billing.")
	billing.Spec.Invoke = v1alpha1.InvokeRoundRobin
	fx.create(billing)
	undone := fx.podOf(fx.release("v1"), "undone", 1)
	current := fx.podOf(fx.release("v2"), "current", 0)
	next := fx.podOf(fx.release("v3"), "next", 2)

	state := instancesOf(billing, "current", "undone", "next")
	state.Invoke = v1alpha1.InvokeRoundRobin
	state.Active = 0
	for i := range state.Instances[1:] {
		state.Instances[i+1].Lacks = 1
		state.Instances[i+1].Lacked = "com.billing.refund"
	}
	state.Instances[1].LacksListed = 1
	state.Instances[1].LackedListed = "com.billing.charge"
	fx.reportService(state)
	fx.Eventually(fx.gate(current)).Should(HavePrefix("True"))
	fx.Eventually(fx.gate(undone)).Should(MatchRegexp(`^False: .*com.billing.charge, which WampService billing lists`))

	state.Instances[1].LacksListed = 0
	state.Instances[1].LackedListed = ""
	fx.reportService(state)
	fx.Eventually(fx.gate(undone)).Should(HavePrefix("True"))
	fx.Expect(fx.gate(next)()).To(MatchRegexp(`^False: .*com.billing.refund, which other instances`))
	fx.Eventually(func() []string { return fx.notes(next, "ReadinessGateClosed") }).Should(ContainElement(ContainSubstring("com.billing.refund")))
	fx.Eventually(fx.serviceStatus(billing)).Should(HaveField("InstanceList", ContainElement(HaveField("LackedProcedures", v1alpha1.NewURIList("com.billing.refund")))))
}

// A pod that serves several declarations passes the readiness gate only after it has registered all of them.
func TestGateWaitsForAllDeclarations(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	billing := fx.wampService("billing", "com.billing.")
	fx.create(billing, fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRoundRobin))
	old := fx.podOf(fx.release("v1"), "old", 0)
	next := fx.podOf(fx.release("v2"), "next", 1)
	state := instancesOf(billing, "old", "next")
	register := func(instances int) {
		add := callees("com.example.add", v1alpha1.InvokeRoundRobin)
		for _, instance := range state.Instances[:instances] {
			add.Callees = append(add.Callees, instance.RouterCalleeState)
		}
		fx.routers.of("demo-0").register(add)
		fx.routers.of("demo-1").register(add)
	}
	register(1)
	fx.Eventually(fx.gate(old)).Should(HavePrefix("True"))
	fx.reportService(state)
	fx.Eventually(fx.gate(next)).Should(MatchRegexp(`^False: .*WampProcedure add`))
	register(2)
	fx.Eventually(fx.gate(next)).Should(HavePrefix("True"))
}

func TestClosedGateNamesTheMissingService(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.create(fx.cluster("demo", 0))
	pod := fx.calleePod("billing-a", "node-1")
	fx.runPod(pod, "10.1.0.1")
	notes := func() []string { return fx.notes(pod, "ReadinessGateClosed") }
	fx.Eventually(notes).Should(ConsistOf(ContainSubstring("This namespace has no WampService")))
	fx.create(fx.wampService("billing", "com.billing."))
	fx.Eventually(notes).Should(ContainElement(ContainSubstring("WampService billing is not accepted: No accepted WampRealm")))
}
