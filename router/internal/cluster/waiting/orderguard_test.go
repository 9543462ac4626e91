package waiting

import (
	"testing"
	"time"
)

func TestReturnOfAParkedCallRefusesTheCallsBehindAnEarlierProbe(t *testing.T) {
	var guard OrderGuard
	key := OrderKey{Origin: 1, Procedure: 2, Callee: 3}
	now := time.Now()
	guard.StartRefusing(key, key.Procedure, 20, Paused, now)
	guard.AcceptAfter(key.Origin, key.Procedure, 25)

	guard.RefuseAllFrom(key, 10, Paused, now)
	for call, want := range map[uint64]Reason{9: 0, 10: Paused, 15: Paused, 30: Paused} {
		if got := guard.Check(key, call); got != want {
			t.Errorf("call %d is refused for the reason %d, want %d", call, got, want)
		}
	}
	guard.AcceptAfter(key.Origin, key.Procedure, 35)
	if got := guard.Check(key, 36); got != 0 {
		t.Errorf("a call behind the next probe is refused for the reason %d, want it accepted", got)
	}
}
