package session

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAnsweredProgressiveCallsAreForgotten(t *testing.T) {
	for name, c := range map[string]struct {
		id func(n wamp.ID) wamp.ID
		// increasing is true if the id of a forgotten call cannot be that of a new one.
		increasing bool
	}{
		"increasing ids": {func(n wamp.ID) wamp.ID { return n }, true},
		"scattered ids":  {func(n wamp.ID) wamp.ID { return n * 7919 % 100_003 }, false},
	} {
		var calls progressiveCalls
		const count = 2 * maxProgressiveCalls
		for n := wamp.ID(1); n <= count; n++ {
			if calls.call(c.id(n), true) || !calls.admit(c.id(n), func(wamp.ID) bool { return false }) {
				t.Fatalf("%s: call %d is not admitted as a new call", name, n)
			}
		}
		if len(calls.ids) != maxProgressiveCalls {
			t.Errorf("%s: %d calls are tracked, want %d", name, len(calls.ids), maxProgressiveCalls)
		}
		if !calls.call(c.id(count), false) {
			t.Errorf("%s: a piece of the newest call counts as a new call", name)
		}
		if continues := calls.call(c.id(1), false); continues != c.increasing {
			t.Errorf("%s: call() of the oldest id = %t, want %t", name, continues, c.increasing)
		}
	}
}
