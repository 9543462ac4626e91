package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A deployment script makes a few quick calls, and rolls the release back if status --check then fails.
func TestReleaseThatRejectsAQuickSmokeTestIsAProblem(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", rejectsArguments)
		for range 12 {
			s.caller.StartCall("orders.get", wamp.ErrInvalidArgument)
		}
		time.Sleep(2 * time.Second)
		s.expectProblems("CallsFail: .*")
	})
}
