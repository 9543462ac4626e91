package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

const (
	registeredGate = "wamp-operator.io/registered"
	activeLabel    = "wamp-operator.io/active"
)

// calleePod returns a pod of an application that lists the readiness gate.
func (fx *fixture) calleePod(name, node string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: fx.meta(name), Spec: corev1.PodSpec{
		NodeName:       node,
		Containers:     []corev1.Container{{Name: "app", Image: "example.com/app"}},
		ReadinessGates: []corev1.PodReadinessGate{{ConditionType: registeredGate}},
	}}
}

// runPod creates a pod unless it exists, and reports its address as a kubelet does.
func (fx *fixture) runPod(pod *corev1.Pod, ip string) {
	fx.t.Helper()
	if pod.UID == "" {
		fx.create(pod)
	}
	patch := client.MergeFrom(pod.DeepCopy())
	pod.Status.Phase = corev1.PodRunning
	pod.Status.PodIP = ip
	pod.Status.PodIPs = []corev1.PodIP{{IP: ip}}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.ContainersReady, Status: corev1.ConditionTrue}}
	fx.Expect(admin.Status().Patch(fx.ctx, pod, patch)).To(Succeed())
}

// podMarks holds the readiness gate, the active label and the deletion cost that the operator writes to a callee's pod.
type podMarks struct{ gate, label, cost string }

var (
	standbyMarks = podMarks{gate: "True"}
	activeMarks  = podMarks{gate: "True", label: "true", cost: "1000000"}
)

// marks polls the readiness gate, the active label and the deletion cost of a pod.
func (fx *fixture) marks(pod *corev1.Pod) func() podMarks {
	return func() podMarks {
		var stored corev1.Pod
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(pod), &stored)).To(Succeed())
		marks := podMarks{label: stored.Labels[activeLabel], cost: stored.Annotations[corev1.PodDeletionCost]}
		for _, condition := range stored.Status.Conditions {
			if condition.Type == registeredGate {
				marks.gate = string(condition.Status)
			}
		}
		if stored.Status.PodIP != "" {
			fx.Expect(stored.Status.Conditions).To(ContainElement(HaveField("Type", corev1.ContainersReady)), "the kubelet's conditions stay")
		}
		return marks
	}
}

// A pod's readiness gate opens when its callee registers, and stays open. The label and the deletion cost follow the active instance.
func TestPodsOfAService(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	billing := fx.wampService("billing", "com.billing.")
	a := fx.calleePod("billing-a", "node-1")
	b := fx.calleePod("billing-b", "node-1")
	c := fx.calleePod("billing-c", "node-2")
	fx.create(billing, b)
	fx.runPod(a, "10.1.0.1")
	fx.runPod(c, "10.1.0.3")
	state := instancesOf(billing, "billing-a", "billing-b")
	fx.reportService(state)
	fx.Eventually(fx.marks(a)).Should(Equal(activeMarks))
	fx.Expect(fx.marks(b)()).To(BeZero(), "the kubelet has not reported the address yet")
	fx.runPod(b, "10.1.0.2")
	fx.Eventually(fx.marks(b)).Should(Equal(standbyMarks))
	fx.Expect(fx.marks(c)()).To(BeZero(), "the pod has not registered")
	redundant := fx.condition(billing, v1alpha1.ConditionRedundant)
	fx.Eventually(redundant).Should(And(be(metav1.ConditionTrue, "SharedNode"), HaveField("Message", ContainSubstring("node-1"))))

	state = instancesOf(billing, "billing-a", "billing-b", "billing-c")
	state.Instances[2].Lacks = 3
	fx.reportService(state)
	fx.Eventually(fx.marks(c)).Should(Equal(podMarks{gate: "False"}), "the gate must stay closed for a release with too few procedures")
	state.Instances[2].Lacks = 0
	fx.reportService(state)
	fx.Eventually(fx.marks(c)).Should(Equal(standbyMarks))
	fx.Eventually(redundant).Should(be(metav1.ConditionTrue, "StandbysThere"))

	// The pods' gates, labels and deletion costs stay unchanged while each router is either silent or in a minority.
	fx.routers.of("demo-1").setSilent(true)
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Minority, s.Ready = true, false })
	fx.Eventually(fx.condition(billing, v1alpha1.ConditionProgrammed)).Should(HaveField("Reason", "NoRouters"))
	fx.reportService(instancesOf(billing, "billing-c"))
	fx.Consistently(fx.marks(c), 500*time.Millisecond).Should(Equal(standbyMarks))
	fx.Expect(fx.marks(a)()).To(Equal(activeMarks))
	fx.reportService(state)
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Minority, s.Ready = false, true })
	fx.routers.of("demo-0").setSilent(true)
	fx.Eventually(redundant).Should(be(metav1.ConditionUnknown, "RoutersSilent"))
	fx.Consistently(fx.marks(a), 500*time.Millisecond).Should(Equal(activeMarks))

	// The active instance changes while no operator runs.
	fx.stop()
	state.Instances = state.Instances[1:]
	state.Active = 1001
	fx.reportService(state)
	fx.routers.of("demo-0").setSilent(false)
	fx.routers.of("demo-1").setSilent(false)
	fx.startOperator()
	fx.Eventually(fx.marks(b)).Should(Equal(activeMarks))
	fx.Eventually(fx.marks(a)).Should(Equal(standbyMarks), "the gate stays open without a session")

	fx.Expect(admin.Delete(fx.ctx, billing)).To(Succeed())
	fx.Eventually(fx.marks(b)).Should(Equal(standbyMarks))
}

// A WampCluster without a serving router does not keep the operator from updating the callee pods of another WampCluster in the
// same namespace.
func TestLabelMovesBesideAClusterThatDoesNotServe(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	stranded := fx.procedure("stranded", "com.stranded", "other", v1alpha1.InvokeFirst)
	fx.create(fx.cluster("other", 1), fx.realm("other-realm", "realm1", "other"), stranded)
	fx.startPods("other", 1)
	fx.routers.of("other-0").report(func(s *v1alpha1.RouterReplicaState) { s.Minority, s.Ready = true, false })
	fx.Eventually(fx.condition(stranded, v1alpha1.ConditionProgrammed)).Should(HaveField("Reason", "NoRouters"))

	billing := fx.wampService("billing", "com.billing.")
	a := fx.calleePod("billing-a", "node-1")
	b := fx.calleePod("billing-b", "node-2")
	fx.create(billing)
	fx.runPod(a, "10.1.0.1")
	fx.runPod(b, "10.1.0.2")
	state := instancesOf(billing, "billing-a", "billing-b")
	fx.reportService(state)
	fx.Eventually(fx.marks(a)).Should(Equal(activeMarks))

	state.Instances = state.Instances[1:]
	state.Active = 1001
	fx.reportService(state)
	fx.Eventually(fx.marks(b)).Should(Equal(activeMarks))
	fx.Expect(fx.marks(a)()).To(Equal(standbyMarks))
}

// The operator matches a callee to a pod only by its address or its token. It writes only to pods that have opted in and are in
// the namespace of the declaration.
func TestWhichPodsAreWritten(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	fx.startDemo()
	fx.create(fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst))

	unnamed := fx.calleePod("unnamed", "node-1")
	unnamed.Annotations = map[string]string{corev1.PodDeletionCost: "5"}
	withToken := fx.calleePod("with-token", "node-1")
	merelyNamed := fx.calleePod("merely-named", "node-1")
	tokenElsewhere := fx.calleePod("token-elsewhere", "node-1")
	notOptedIn := fx.calleePod("not-opted-in", "node-1")
	notOptedIn.Spec.ReadinessGates = nil
	hostNetwork := fx.calleePod("host-network", "node-1")
	hostNetwork.Spec.HostNetwork = true
	foreign := fx.calleePod("foreign", "node-1")
	foreign.Namespace = other

	state := callees("com.example.add", v1alpha1.InvokeFirst)
	for i, test := range []struct {
		pod    *corev1.Pod
		ip     string
		callee v1alpha1.RouterCalleeState
	}{
		{unnamed, "fd00::1", v1alpha1.RouterCalleeState{Address: "[fd00::1]:40000"}},
		{withToken, "10.1.0.2", v1alpha1.RouterCalleeState{Instance: "with-token", PodNamespace: fx.namespace, Address: "127.0.0.6:40000"}},
		{merelyNamed, "10.1.0.3", v1alpha1.RouterCalleeState{Instance: "merely-named", Address: "10.9.9.9:40000"}},
		{tokenElsewhere, "10.1.0.4", v1alpha1.RouterCalleeState{Instance: "token-elsewhere", PodNamespace: other, Address: "10.9.9.9:40001"}},
		{notOptedIn, "10.1.0.5", v1alpha1.RouterCalleeState{Instance: "not-opted-in", Address: "10.1.0.5:40000"}},
		{hostNetwork, "192.168.0.1", v1alpha1.RouterCalleeState{Address: "192.168.0.1:40000"}},
		{foreign, "10.1.0.7", v1alpha1.RouterCalleeState{Instance: "foreign", Address: "10.1.0.7:40000"}},
		{nil, "", v1alpha1.RouterCalleeState{Instance: "../" + other + "/pods/foreign", Address: "10.1.0.7:40001"}},
	} {
		if test.pod != nil {
			fx.runPod(test.pod, test.ip)
		}
		test.callee.Replica = "demo-0"
		test.callee.Session = uint64(100 + i)
		test.callee.Stamp = uint64(1000 + i)
		state.Callees = append(state.Callees, test.callee)
	}
	fx.routers.of("demo-0").register(state)
	fx.Eventually(fx.marks(unnamed)).Should(Equal(podMarks{gate: "True", label: "true", cost: "5"}))
	fx.Eventually(fx.marks(withToken)).Should(Equal(standbyMarks))
	fx.Eventually(func() []string { return fx.notes(merelyNamed, "CalleeNotVerified") }).Should(ConsistOf(ContainSubstring("connects from 10.9.9.9")))

	state.Active = 1004
	fx.routers.of("demo-0").register(state)
	fx.Eventually(fx.marks(unnamed)).Should(Equal(podMarks{gate: "True", cost: "5"}), "the user's deletion cost stays")
	for _, pod := range []*corev1.Pod{merelyNamed, tokenElsewhere, notOptedIn, hostNetwork, foreign} {
		fx.Consistently(fx.marks(pod), 200*time.Millisecond).Should(BeZero(), pod.Name)
	}
}

// A WampService marks the pod that a token names only if that pod is in the service's own namespace.
func TestServiceMarksNoPodOfAnotherNamespace(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	fx.startDemo()
	billing := fx.wampService("billing", "com.billing.")
	fx.create(billing)

	own := fx.calleePod("own", "node-1")
	namesake := fx.calleePod("foreign", "node-1")
	foreign := fx.calleePod("foreign", "node-1")
	foreign.Namespace = other
	fx.runPod(own, "10.2.0.1")
	fx.runPod(namesake, "10.2.0.2")
	fx.runPod(foreign, "10.2.0.3")

	state := instancesOf(billing, "foreign", "own")
	state.Instances[0].PodNamespace = other
	state.Instances[1].PodNamespace = fx.namespace
	fx.reportService(state)
	fx.Eventually(fx.marks(own)).Should(Equal(standbyMarks))
	for _, pod := range []*corev1.Pod{namesake, foreign} {
		fx.Consistently(fx.marks(pod), 200*time.Millisecond).Should(BeZero(), pod.Namespace)
	}
}
