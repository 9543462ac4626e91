package keda

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

func TestAnsweredCallsActivateOnlyWithoutAThreshold(t *testing.T) {
	for _, test := range []struct {
		threshold int
		load      routerstate.Load
		want      bool
	}{
		{0, routerstate.Load{}, false},
		{0, routerstate.Load{Answered: true}, true},
		{1, routerstate.Load{Answered: true, Running: 1}, false},
		{1, routerstate.Load{Running: 1, Waiting: 1}, true},
	} {
		if got := (trigger{activationCalls: test.threshold}).isActive(test.load); got != test.want {
			t.Errorf("%+v: isActive = %v, want %v", test, got, test.want)
		}
	}
}
