package limits_test

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rateLimited returns the configuration of a router with two open realms and a limit of ten messages a second.
func rateLimited(exempt ...v1alpha1.RealmRole) routertest.Config {
	const realm = routertest.OpenRealm + "  http: {}\n"
	return routertest.Config{
		Documents: realm + "---" + strings.ReplaceAll(realm, "realm1", "realm2"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.MessagesPerSecond = new(int32(10))
			if len(exempt) > 0 {
				c.Limits.RateExempt = &v1alpha1.RateExemption{Roles: exempt}
			}
		},
	}
}

// A rate exemption applies to one role of one realm. Both realms have the role all, which is exempt in realm1 only. All
// sessions use one connection.
func TestRateExemptionHoldsForOneRoleOfOneRealm(t *testing.T) {
	t.Parallel()
	cfg := rateLimited(v1alpha1.RealmRole{Realm: "realm1", Role: "all"}, v1alpha1.RealmRole{Realm: "realm2", Role: "other"})
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		conn := c.Dial(0, wamp.JSON)
		for _, realm := range []string{"realm1", "realm2", "realm1"} {
			limited := realm == "realm2"
			suite.Request(t, conn, wamptest.Hello(realm, wamp.JSON))
			began := time.Now()
			for i := range wamp.ID(50) {
				suite.Request(t, conn, &wamp.Message{Type: wamp.Call, Request: i + 1, URI: "wamp.session.count"})
			}
			if took := time.Since(began); (took > 2*time.Second) != limited {
				t.Errorf("50 calls in %s took %v, want more than 2 s: %v", realm, took, limited)
			}
			suite.Request(t, conn, &wamp.Message{Type: wamp.Goodbye, URI: "wamp.close.close_realm"})

			web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/" + realm + "/"}
			refused := 0
			for range 20 {
				if web.Post("publish/topic", "[]").Status == http.StatusTooManyRequests {
					refused++
				}
			}
			if (refused > 0) != limited {
				t.Errorf("%d HTTP requests in %s were refused, want some refusals: %v", refused, realm, limited)
			}
		}
	})
}

// rateWarnings is a log that keeps the lines about the rate limit.
type rateWarnings chan string

func (w rateWarnings) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "limits.messagesPerSecond") {
		w <- string(line)
	}
	return len(line), nil
}

func TestThrottledCalleeIsLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	warnings := make(rateWarnings, 2000)
	cfg := rateLimited()
	cfg.Logger = slog.New(slog.NewTextHandler(warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		client := c.Join(0)
		publish := func(n int) {
			for range n {
				if _, err := client.Publish("topic", nil); err != nil {
					t.Fatal(err)
				}
			}
		}
		publish(50)
		if len(warnings) > 0 {
			t.Fatalf("a client without registrations is logged: %s", <-warnings)
		}
		suite.Provide(t, client, "add", func(*wamptest.Message) any { return 1 })
		publish(900)
		if len(warnings) != 2 {
			t.Fatalf("%d warnings in 90 seconds, want 2", len(warnings))
		}
		if line := <-warnings; !strings.Contains(line, "realm=realm1 role=all session=") {
			t.Errorf("the warning is %s, want it to name the realm, role and session", line)
		}
	})
}
