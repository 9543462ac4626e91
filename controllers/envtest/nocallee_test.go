package envtest

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestNoCalleeNamesLikelyCauses(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startDemo()
	add := w.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	star := w.procedure("star", "com.example.*", "demo", v1alpha1.InvokeFirst)
	w.create(add, star)
	available := func(p *v1alpha1.WampProcedure) func() string {
		return func() string { return w.served("demo", 2, p, v1alpha1.ConditionAvailable)().Message }
	}
	w.Eventually(available(star)).Should(ContainSubstring(`write uri: "com.example." with match: prefix`))
	w.Eventually(available(add)).Should(HavePrefix("No callee has registered"))

	w.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) {
		s.RefusedRegistrations = []v1alpha1.RouterRefusedRegistration{
			{Realm: "realm1", URI: "com.example.add", Match: v1alpha1.MatchExact, Reason: `the role "web" may not register it`, At: 60},
		}
	})
	w.Eventually(available(add)).Should(HaveSuffix(`was refused at 1970-01-01T00:01:00Z: the role "web" may not register it.`))
	w.Expect(available(star)()).NotTo(ContainSubstring("refused"))
}

// A WampProcedure's status names the active callee's pod. The callee has no instance name, so the pod is found by its address.
func TestStatusNamesTheActivePod(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startDemo()
	add := w.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	w.create(add)
	state := callees("com.example.add", v1alpha1.InvokeFirst, "demo-0")
	state.Callees[0].AuthID = "anonymous-1"
	state.Callees[0].Address = "10.1.0.1:40000"
	w.routers.of("demo-0").register(state)
	w.routers.of("demo-1").register(state)
	activeName := func() string {
		w.Expect(admin.Get(w.ctx, w.key("add"), add)).To(Succeed())
		return add.Status.ActiveName
	}
	w.Eventually(activeName).Should(Equal("anonymous-1@10.1.0.1:40000"))
	pod := w.calleePod("adder-x2k4q", "node-1")
	pod.Spec.ReadinessGates = nil
	w.runPod(pod, "10.1.0.1")
	w.Eventually(activeName).Should(Equal("adder-x2k4q"))
	w.Expect(add.Status.ActivePod).To(Equal("adder-x2k4q"))
	w.Expect(add.Status.ActiveInstance).To(Equal("anonymous-1@10.1.0.1:40000"))
}
