package calls

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Failures in a row eject a callee for a time that doubles while it does not work, and becomes shorter
// while it does.
func TestEjectionTimes(t *testing.T) {
	t.Parallel()
	d := &registry.OutlierDetection{Failures: 3, Base: 10 * time.Second, Most: time.Minute}
	now := time.Unix(1_700_000_000, 0)
	var h CalleeHealth
	fail := func(want time.Duration) {
		t.Helper()
		if got := h.fail(h.Period(), d, now); got != want {
			t.Errorf("ejected for %v, want %v", got, want)
		}
	}
	back := func(after time.Duration) {
		now = now.Add(after)
		h.readmit(now)
	}
	fail(0)
	fail(0)
	h.Answered(h.Period())
	fail(0)
	fail(0)
	before := h.Period()
	fail(10 * time.Second)
	fail(0) // of a call that it had already
	back(10 * time.Second)
	if got := h.fail(before, d, now); got != 0 {
		t.Errorf("ejected for %v because of a call from before", got)
	}
	h.Answered(before) // nor does this answer count
	for _, want := range []time.Duration{20, 40, 60, 60} {
		fail(want * time.Second)
		back(want * time.Second)
	}
	h.Answered(h.Period())
	now = now.Add(35 * time.Second)
	fail(0)
	fail(0)
	fail(40 * time.Second) // 5 ejections, of which it made up for 3
	back(time.Minute)
	h.Answered(h.Period())
	now = now.Add(time.Hour)
	fail(0)
	fail(0)
	fail(10 * time.Second)
}
