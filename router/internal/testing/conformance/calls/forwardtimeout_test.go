package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee with forward_timeout gets a grace period in which to report the timeout of a running call. A waiting call has none.
func TestForwardedTimeoutIsNotExtendedForAWaitingCall(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(1)
		invocations := suite.NewInbox()
		mustRegister(t, callee, suite.URI, map[string]any{"concurrency": 1, "forward_timeout": true}, invocations.Put)
		caller := c.Join(0)
		options := map[string]any{"timeout": 2000}
		_, running := caller.StartOptions(suite.URI, options, nil)
		_, waiting := caller.StartOptions(suite.URI, options, nil)
		first := invocations.Next(t)

		time.Sleep(2100 * time.Millisecond)
		if len(waiting) == 0 {
			t.Error("the waiting call is open after its timeout")
		}
		callee.Yield(first)
		allEndIn(t, "", running)
		allEndIn(t, wamp.ErrTimeout, waiting)
		time.Sleep(time.Second)
		wantPending(t, invocations, 0, "invocations of the call that has timed out")
	})
}
