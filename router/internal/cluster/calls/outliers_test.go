package calls

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Consecutive failures eject a callee. The ejection time doubles while the callee keeps failing, and shrinks while it is healthy.
func TestEjectionTimes(t *testing.T) {
	t.Parallel()
	d := &registry.OutlierDetection{Failures: 3, Base: 10 * time.Second, Most: time.Minute}
	now := time.Unix(1_700_000_000, 0)
	var h CalleeHealth
	fail := func(want time.Duration) {
		t.Helper()
		if got := h.recordFailure(h.Period(), d, now); got != want {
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
	fail(0) // The failure of a call from before the ejection must not eject the callee again.
	back(10 * time.Second)
	if got := h.recordFailure(before, d, now); got != 0 {
		t.Errorf("a call from before the last ejection ejected the callee for %v, want 0", got)
	}
	h.Answered(before) // A result of a call from before the ejection must not count either.
	for _, want := range []time.Duration{20, 40, 60, 60} {
		fail(want * time.Second)
		back(want * time.Second)
	}
	h.Answered(h.Period())
	now = now.Add(35 * time.Second)
	fail(0)
	fail(0)
	// The healthy time has canceled three of the five ejections, so the base time is doubled only twice.
	fail(40 * time.Second)
	back(time.Minute)
	h.Answered(h.Period())
	now = now.Add(time.Hour)
	fail(0)
	fail(0)
	fail(10 * time.Second)
}

// An ejection is never ended before it has begun, although due timers run in any order after a pause of the process.
func TestEjectionEndsAfterItHasBegun(t *testing.T) {
	t.Parallel()
	r := newRefusingLink(0)
	key := registry.ProcedureKey{Realm: "realm1", URI: "com.x"}
	outliers := &registry.OutlierDetection{Failures: 1, Base: time.Second, Most: time.Second}
	r.calls.table.SetDeclared(map[registry.ProcedureKey]*registry.Declaration{key: {Outliers: outliers}})
	p := r.calls.table.FindOrAdd(key)
	r.calls.table.UpdateCallees(p, &registry.Entry{Stamp: 1, Session: 1, Member: r.calls.self, Handle: &answeringCallee{}}, nil)
	var ejected []bool
	r.calls.Eject = func(_ *registry.Record, until time.Time) { ejected = append(ejected, !until.IsZero()) }

	r.calls.CallFailed(&CalleeHealth{}, 0, p.ID, 1)
	r.now = r.now.Add(time.Minute)
	for len(r.timers) > 0 {
		latest := slices.Max(slices.Collect(maps.Keys(r.timers)))
		due := r.timers[latest]
		delete(r.timers, latest)
		for _, f := range due {
			f()
		}
	}
	if !slices.Equal(ejected, []bool{true, false}) {
		t.Errorf("sequence of ejection states = %v, want [true false]", ejected)
	}
}
