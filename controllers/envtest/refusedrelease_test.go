package envtest

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The status recommends no switchover to a pod that the readiness gate refuses. Here a release renames a procedure, so each
// instance lacks one that the other has.
func TestNoSwitchoverIsAdvisedToARefusedRelease(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	billing := fx.wampService("billing", "com.billing.")
	fx.create(billing)
	old := fx.podOf(fx.release("v1"), "old", 0)
	next := fx.podOf(fx.release("v2"), "next", 1)
	fx.reportService(instancesOf(billing, "old"))
	fx.Eventually(fx.gate(old)).Should(HavePrefix("True"))

	state := instancesOf(billing, "old", "next")
	state.Missing = []string{"com.billing.repay"}
	state.MissingCount = 1
	state.Instances[1].Lacks = 1
	state.Instances[1].Lacked = "com.billing.refund"
	fx.reportService(state)
	fx.Eventually(fx.gate(next)).Should(HavePrefix("False"))
	available := fx.condition(billing, v1alpha1.ConditionAvailable)
	fx.Eventually(available).Should(HaveField("Message", And(ContainSubstring("the readiness gate refuses pod next"), Not(ContainSubstring("switchover")))))

	state.Instances[1].Lacks = 0
	state.Instances[1].Lacked = ""
	fx.reportService(state)
	fx.Eventually(available).Should(HaveField("Message", ContainSubstring("kubectl wamp switchover")))
}
