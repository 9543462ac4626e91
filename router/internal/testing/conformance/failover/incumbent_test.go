package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// In these tests, an election begins or ends while a callee is serving.

// An open call finishes before a newer callee becomes active, even if failover is deleted during the call and then declared again.
func TestTakeOverWaitsForAnOpenCallEvenIfTheFailoverSettingIsRemovedAndRestored(t *testing.T) {
	procedure := routertest.Procedure("svc.a", "invoke: last, failover: {}")
	withFenced(t, "last", procedure, func(_ *testing.T, f *fenced) {
		f.start(0, "a", "svc.a")
		time.Sleep(2 * time.Second)
		slow := f.startCall("svc.a", 3*time.Second)
		f.declareInTurn("", 2, 1, 0)
		f.start(1, "b", "svc.a")
		f.declareInTurn(procedure, 1, 2, 0)
		slow.expectAnswerFrom("a")
		time.Sleep(200 * time.Millisecond)
		f.expectServedBy("b", "svc.a")
	})
}

// Draining a standby delays no call of a procedure without failover. Such a procedure has no guarantee about terms, so new calls
// need not wait for open ones.
func TestDrainingAStandbyDelaysNoCallOfAProcedureWithoutFailoverSettings(t *testing.T) {
	plain := routertest.Procedure("svc.a", "invoke: first")
	drained := routertest.Procedure("svc.a", "invoke: first, traffic: [{instances: b, percent: 0}]")
	withFenced(t, "first", plain, func(t *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "a")
		f.start(1, "b")
		time.Sleep(2 * time.Second)
		stop := f.startLoad()
		for _, documents := range []string{drained, plain} {
			slow := f.startCall("svc.a", 3*time.Second)
			f.declareInTurn(documents, 2, 1, 0)
			must.Succeed(f.t, slow.await().err)
		}
		if longest := stop(); longest > 250*time.Millisecond {
			t.Errorf("a call waited %v, want at most 250 ms", longest)
		}
	})
}
