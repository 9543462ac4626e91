package load

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// The first attempt of a repeated call can wrap the rotation around, before new callees register.
func TestCalleesThatRegisterBeforeARedeliveryAreNotPassedOver(t *testing.T) {
	l := &lane{w: &World{began: time.Now().Add(-time.Hour)}, idempotent: true}
	l.records.procedure.Idempotent = true
	l.add(history.Op{Kind: history.Register, Callee: 1, Start: 1, End: 2})
	l.add(history.Op{Kind: history.Call, Callee: 1, Start: 3, End: 4})

	l.start = 5
	l.deliver(2)
	l.add(history.Op{Kind: history.Register, Callee: 2, Start: 6, End: 7})
	l.add(history.Op{Kind: history.Register, Callee: 3, Start: 8, End: 9})
	l.deliver(2)
	l.add(history.Op{Kind: history.Call, Callee: 1, Start: l.start, End: l.w.now()})

	if redelivered := l.w.Tally.redelivered.Load(); redelivered != 1 {
		t.Fatalf("%d calls count as delivered again, want 1", redelivered)
	}
	if faults := l.finish(); faults.PassedOver != 0 {
		t.Errorf("callees were passed over: %v", faults.First)
	}
}
