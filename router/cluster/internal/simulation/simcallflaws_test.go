package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// Each mechanism of the call path is switched off in turn, and the generated load must then break the rule that the mechanism
// enforces. If no rule breaks, either no guarantee needs the mechanism, or the judge allows too many exceptions. A flaw applies to the
// whole process, so the test is not parallel.
func TestSimulationNoticesFlawsOfCalls(t *testing.T) {
	needFlaws(t)
	const seeds = 200
	calm := available(simTrouble{})
	severed := available(simTrouble{sever: 300 * time.Millisecond})
	for _, test := range []struct {
		name string
		flaw flaw.Flaw
		// rule is a substring of the expected failure message.
		rule string
		with simOption
	}{
		{"turns", flaw.StuckRotation, "P2", calm},
		{"hold", flaw.NoHold, "for its hold", calm},
		{"queues", flaw.QueueBypass, "P7 (order)", calm},
		{"position in the queue", flaw.LostPosition, "P7 (order)", calm},
		{"lanes", flaw.RoutingKeyIgnored, "P3 (key)", calm},
		{"arbiters", flaw.UnfairArbiter, "P5 (fairness)", calm},
		{"renewal of tickets", flaw.NoCreditRequestRenewal, "P5", severed},
		{"bars", flaw.OvertakesRefusedCall, "P7 (order)", calm},
		{"recalls", flaw.ResendsWithCallsInFlight, "P7 (order)", calm},
		{"recalls on a former path", flaw.EarlyPathSwitch, "P7 (order)", available(simTrouble{join: time.Second, leave: time.Second})},
		{"binding", flaw.ReroutesOnFullConnection, "P7 (order)", calm},
		{"chains", flaw.NoCrossProcedureOrdering, "P7 (order)", calm},
		{"gathering", flaw.NoPatternQueueMerge, "P7 (order)", calm},
		{"queue at the callee", flaw.EarlyInvocation, "before REGISTERED", calm},
		{"lost calls", flaw.NoLostAnswers, "P5 (unanswered)", severed},
		{"audits", flaw.KeepsOrphanedInvocations, "P5 (no interrupt)", available(simTrouble{crash: time.Second})},
		{"cancellations", flaw.NoRemoteCancel, "P5", calm},
		{"resending", flaw.NoResend, "P5 (wamp.error.canceled)", calm},
		{"rerouting", flaw.NoReroute, "P6 (wamp.error.unavailable)", calm},
		{"inbox", flaw.NoSessionRequestOrdering, "P7 (own change)", calm},
		{"bound on memory", flaw.UnboundedMemory, "P5 (memory)", calm},
		{"return of memory", flaw.LeakedMemory, "P5 (memory)", calm},
	} {
		t.Run(test.name, func(t *testing.T) {
			defer flaw.Set(flaw.None)
			play := func(seed uint64, f flaw.Flaw) error {
				flaw.Set(f)
				w := newSimWorld(seed, test.with)
				w.net.heeds = func(failure string) bool { return strings.Contains(failure, test.rule) }
				w.play(t)
				return w.net.failed
			}
			for seed := range uint64(seeds) {
				noticed := play(seed, test.flaw)
				if noticed == nil {
					continue
				}
				t.Logf("seed %d: %v", seed, noticed)
				if err := play(seed, flaw.None); err != nil {
					t.Errorf("without the flaw: %v", err)
				}
				return
			}
			t.Errorf("not noticed in %d seeds", seeds)
		})
	}
}
