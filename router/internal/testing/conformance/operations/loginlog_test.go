package operations_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The metrics count every login of a storm of failures. The log samples them, and reports how many lines it omitted.
func TestLoginsAreLoggedInMeasure(t *testing.T) {
	t.Parallel()
	var log suite.Logbook
	cfg := routertest.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		fail := func(realm string) {
			if _, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello(realm, wamp.JSON), nil); err == nil {
				t.Fatal("joined a realm that does not exist")
			}
		}
		c.Join(0)
		if log.Has("authentication failed") {
			t.Error("a successful log-in is logged as a failure")
		}
		for range 100 {
			fail("storm")
		}
		time.Sleep(time.Second)
		fail("later")
		c.Eventually("the line after the storm", func() bool { return log.Has("authentication failed", "realm=later", "leftOut=90") })
		if n := c.Metrics().Sum("authentications_total", `result="denied"`); n != 101 {
			t.Errorf("%v failures are counted, want 101", n)
		}
	})
}
