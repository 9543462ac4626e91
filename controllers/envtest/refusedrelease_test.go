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
	w := newWorld(t)
	w.startDemo()
	billing := w.wampService("billing", "com.billing.")
	w.create(billing)
	old := w.podOf(w.release("v1"), "old", 0)
	next := w.podOf(w.release("v2"), "next", 1)
	w.reportService(instancesOf(billing, "old"))
	w.Eventually(w.gate(old)).Should(HavePrefix("True"))

	state := instancesOf(billing, "old", "next")
	state.Missing = []string{"com.billing.repay"}
	state.MissingCount = 1
	state.Instances[1].Lacks = 1
	state.Instances[1].Lacked = "com.billing.refund"
	w.reportService(state)
	w.Eventually(w.gate(next)).Should(HavePrefix("False"))
	available := w.condition(billing, v1alpha1.ConditionAvailable)
	w.Eventually(available).Should(HaveField("Message", And(ContainSubstring("the readiness gate refuses pod next"), Not(ContainSubstring("switchover")))))

	state.Instances[1].Lacks = 0
	state.Instances[1].Lacked = ""
	w.reportService(state)
	w.Eventually(available).Should(HaveField("Message", ContainSubstring("kubectl wamp switchover")))
}
