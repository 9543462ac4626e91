package access_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The metrics count failed logins. Unknown realm names share one label value, so clients cannot create new series.
func TestLoginsAreCounted(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	suite.Join(t, dev, 0)
	for _, realm := range []string{"com.example.nowhere", "com.example.elsewhere"} {
		if _, err := wamptest.TryJoin(t, suite.RawSocket(dev.Routers[0]), realm, wamp.JSON); err == nil {
			t.Fatalf("joining the unknown realm %s succeeded, want a refusal", realm)
		}
	}
	_, body := suite.Get(t, dev.Routers[0], "/metrics")
	for _, want := range []string{
		`wamp_router_authentications_total{method="anonymous",realm="realm1",result="ok"} 1`,
		`wamp_router_authentications_total{method="anonymous",realm="other",result="denied"} 2`,
		`wamp_router_refused_total{limit="callsInFlight"} 0`,
		`wamp_router_refused_total{limit="registrations"} 0`,
		`wamp_router_refused_total{limit="subscriptions"} 0`,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("the metrics have no %s", want)
		}
	}
}
