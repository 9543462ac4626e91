package identity_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestRenewalBehindAStalledStreamArrivesInTime(t *testing.T) {
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundSoft = new(resource.MustParse("64Ki"))
		c.Limits.OutboundHard = new(resource.MustParse("5Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	run(t, routertest.Config{Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		callee := must.Value(logIn(t, c, "", token(life, nil)))
		invocations := suite.NewInbox()
		must.Value(callee.Register("open.download", nil, invocations.Put))
		c.Join(0).StartOptions("open.download", dict{"receive_progress": true}, func(*wamptest.Message) { <-t.Context().Done() })
		invocation := invocations.Next(t)

		time.Sleep(life * 7 / 10)
		for range 60 {
			callee.YieldOptions(invocation, dict{"progress": true}, make([]byte, 50_000))
		}
		if err := renew(callee, token(life, nil)); err != nil {
			t.Errorf("renewing the token: %v", err)
		}
	})
}
