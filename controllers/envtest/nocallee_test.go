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
	fx := newFixture(t)
	fx.startDemo()
	add := fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	star := fx.procedure("star", "com.example.*", "demo", v1alpha1.InvokeFirst)
	fx.create(add, star)
	available := func(p *v1alpha1.WampProcedure) func() string {
		return func() string { return fx.served("demo", 2, p, v1alpha1.ConditionAvailable)().Message }
	}
	fx.Eventually(available(star)).Should(ContainSubstring(`write uri: "com.example." with match: prefix`))
	fx.Eventually(available(add)).Should(HavePrefix("No callee has registered"))

	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) {
		s.RefusedRegistrations = []v1alpha1.RouterRefusedRegistration{
			{Realm: "realm1", URI: "com.example.add", Match: v1alpha1.MatchExact, Reason: `the role "web" may not register it`, At: 60},
		}
	})
	fx.Eventually(available(add)).Should(HaveSuffix(`was refused at 1970-01-01T00:01:00Z: the role "web" may not register it.`))
	fx.Expect(available(star)()).NotTo(ContainSubstring("refused"))
}

// A WampProcedure's status names the active callee's pod. The callee has no instance name, so the pod is found by its address.
func TestStatusNamesTheActivePod(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	add := fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(add)
	state := callees("com.example.add", v1alpha1.InvokeFirst, "demo-0")
	state.Callees[0].AuthID = "anonymous-1"
	state.Callees[0].Address = "10.1.0.1:40000"
	fx.routers.of("demo-0").register(state)
	fx.routers.of("demo-1").register(state)
	activeName := func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("add"), add)).To(Succeed())
		return add.Status.ActiveName
	}
	fx.Eventually(activeName).Should(Equal("anonymous-1@10.1.0.1:40000"))
	pod := fx.calleePod("adder-x2k4q", "node-1")
	pod.Spec.ReadinessGates = nil
	fx.runPod(pod, "10.1.0.1")
	fx.Eventually(activeName).Should(Equal("adder-x2k4q"))
	fx.Expect(add.Status.ActivePod).To(Equal("adder-x2k4q"))
	fx.Expect(add.Status.ActiveInstance).To(Equal("anonymous-1@10.1.0.1:40000"))
}
