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
		"no deferred work":                        {10, 10, 10, 10, 10, 10},
		"deferred work in the first intervals":    {900, 400, 10, 10, 10, 10},
		"garbage collection in the last interval": {900, 10, 10, 10, 10, 700},
	} {
		if got := idleTime(intervals); got != 60 {
			t.Errorf("%s: the idle time is %d, want 60", name, got)
		}
	}
}
