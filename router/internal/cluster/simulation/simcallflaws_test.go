//go:build flaws

package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// Each mechanism of the call path is switched off in turn, and the generated load must then break the rule that the mechanism
// enforces. If no rule breaks, either no guarantee needs the mechanism, or the judge allows too many exceptions.
func TestSimulationNoticesEachPlantedFlawInCallRouting(t *testing.T) {
	const seeds = 200
	calm := withAllSidesPolicy(simFaults{})
	severed := withAllSidesPolicy(simFaults{sever: 300 * time.Millisecond})
	for _, test := range []struct {
		name string
		flaw flaw.Flaw
		// rule is a substring of the expected failure message.
		rule string
		with simOption
	}{
		{"round robin does not advance to the next callee", flaw.StuckRotation, "P2", calm},
		{"a call without a callee is not held", flaw.NoHold, "for its hold", calm},
		{"a new call bypasses the queue", flaw.QueueBypass, "P7 (order)", calm},
		{"a refused call loses its position in the queue", flaw.LostPosition, "P7 (order)", calm},
		{"a waiting call ignores its routing key", flaw.RoutingKeyIgnored, "P3 (key)", calm},
		{"a callee's free capacity goes to the router that asked last", flaw.UnfairArbiter, "P5 (fairness)", calm},
		{"lost requests for a callee's capacity are not repeated", flaw.NoCreditRequestRenewal, "P5", severed},
		{"later calls overtake a refused call", flaw.OvertakesRefusedCall, "P7 (order)", calm},
		{"a queue resends refused calls while earlier calls are still on their way back", flaw.ResendsWithCallsInFlight, "P7 (order)", calm},
		{
			"calls take a new route before those on the old route have arrived",
			flaw.EarlyPathSwitch, "P7 (order)", withAllSidesPolicy(simFaults{join: time.Second, leave: time.Second}),
		},
		{"a call is rerouted because a connection's send buffer is full", flaw.ReroutesOnFullConnection, "P7 (order)", calm},
		{"calls to different procedures of a callee are not ordered", flaw.NoCrossProcedureOrdering, "P7 (order)", calm},
		{"calls queued for a pattern registration overtake calls queued under the exact URI", flaw.NoPatternQueueMerge, "P7 (order)", calm},
		{"an INVOCATION does not wait for REGISTERED", flaw.EarlyInvocation, "before REGISTERED", calm},
		{"calls lost with a link get no answer", flaw.NoLostAnswers, "P5 (unanswered)", severed},
		{"a callee keeps the invocations of lost callers", flaw.KeepsOrphanedInvocations, "P5 (no interrupt)", withAllSidesPolicy(simFaults{crash: time.Second})},
		{"a cancellation does not reach another router", flaw.NoRemoteCancel, "P5", calm},
		{"a lost idempotent call is not resent", flaw.NoResend, "P5 (wamp.error.canceled)", calm},
		{"a call that its callee declines is not sent to another callee", flaw.NoReroute, "P6 (wamp.error.unavailable)", calm},
		{"a call overtakes the REGISTER of its session", flaw.NoSessionRequestOrdering, "P7 (own change)", calm},
		{"waiting calls exceed the memory limit", flaw.UnboundedMemory, "P5 (memory)", calm},
		{"the memory of a waiting call is not released", flaw.LeakedMemory, "P5 (memory)", calm},
	} {
		t.Run(test.name, func(t *testing.T) {
			flaw.Plant(t, test.flaw)
			run := func(seed uint64) error {
				w := newSimCluster(seed, test.with)
				w.net.countsFailure = func(failure string) bool { return strings.Contains(failure, test.rule) }
				w.run(t)
				return w.net.failed
			}
			for seed := range uint64(seeds) {
				noticed := run(seed)
				if noticed == nil {
					continue
				}
				t.Logf("seed %d: %v", seed, noticed)
				flaw.Remove()
				if err := run(seed); err != nil {
					t.Errorf("the run fails even without the flaw: %v", err)
				}
				return
			}
			t.Errorf("none of %d seeds failed with the flaw, want a violation", seeds)
		})
	}
}
