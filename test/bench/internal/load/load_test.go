package load

import (
	"testing"
	"time"
)

func TestStandbysDoNotMoveCallers(t *testing.T) {
	const callers = "abcabcab"
	for _, callees := range []string{"a", "ab", "abc"} {
		spec := Spec{Callees: len(callees), Spread: []string{"a", "b", "c"}}
		for n, want := range callees + callers {
			if got := spec.spreadAddress(n); got != string(want) {
				t.Errorf("with %d callees, client %d connects to %s, want %c", spec.Callees, n, got, want)
			}
		}
	}
}

func TestLateWorkIsNotIdleTime(t *testing.T) {
	for name, intervals := range map[string][]time.Duration{
		"no work":           {10, 10, 10, 10, 10, 10},
		"work at first":     {900, 400, 10, 10, 10, 10},
		"a late collection": {900, 10, 10, 10, 10, 700},
	} {
		if got := idleTime(intervals); got != 60 {
			t.Errorf("%s: the idle time is %d, want 60", name, got)
		}
	}
}
