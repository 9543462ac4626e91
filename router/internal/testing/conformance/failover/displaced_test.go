package failover_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func joinWithoutRevocation(c *routertest.Cluster, replica int) *wamptest.Client {
	return c.JoinWith(replica, map[string]any{"roles": wamptest.Roles("callee.registration_revocation")})
}

// registerWhenFree repeats REGISTER until the procedure with the policy single is free. The callee answers with its name.
func registerWhenFree(c *routertest.Cluster, callee *wamptest.Client, uri, name string) {
	c.Eventually(name+" registers "+uri, func() bool {
		_, err := callee.Register(uri, nil, func(m *wamptest.Message) { callee.Yield(m, name) })
		return err == nil
	})
}

func TestCalleeThatCannotBeToldOfARevocationIsDisconnectedAfterASplit(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + routertest.AllSides}, func(t *testing.T, c *routertest.Cluster) {
		callees := map[any]*wamptest.Client{"a": joinWithoutRevocation(c, 0), "b": joinWithoutRevocation(c, 1)}
		registerWhenFree(c, callees["a"], suite.URI, "a")
		c.Split(0)
		time.Sleep(5 * time.Second)
		registerWhenFree(c, callees["b"], suite.URI, "b")
		c.Heal()
		time.Sleep(15 * time.Second)

		result, err := c.Join(2).Call(suite.URI)
		if err != nil {
			t.Fatal(err)
		}
		delete(callees, result.Args[0])
		for name, displaced := range callees {
			if end := displaced.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
				t.Errorf("the session of %v ended with %v, want a GOODBYE that makes it reconnect", name, end)
			}
		}
	})
}

// An instance with more procedures displaces one with fewer. The displaced instance first answers its open call.
func TestDisplacedInstanceLosesItsSessionOnlyIfItCannotBeTold(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("svc", "invoke: single")
	for name, canBeTold := range map[string]bool{"with registration_revocation": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				displaced := joinWithoutRevocation(c, 0)
				if canBeTold {
					displaced = c.Join(0)
					displaced.On(wamp.Unregistered, func(*wamptest.Message) {})
				}
				registerWhenFree(c, displaced, "svc.a", "displaced")
				invocations := suite.NewInbox()
				if _, err := displaced.Register("other.slow", nil, invocations.Put); err != nil {
					t.Fatal(err)
				}
				time.Sleep(2 * time.Second)
				caller := c.Join(2)
				open := caller.StartCall("other.slow")

				complete := c.Join(1)
				for _, uri := range []string{"svc.b", "svc.c", "svc.a"} {
					registerWhenFree(c, complete, uri, "complete")
				}
				time.Sleep(time.Second)
				displaced.Yield(invocations.Next(t), "displaced")
				wantAnswerOf(t, caller, open, "displaced")
				wantAnswerOf(t, caller, caller.StartCall("svc.a"), "complete")

				if canBeTold {
					time.Sleep(time.Minute)
					wamptest.Barrier(t, displaced, caller)
					return
				}
				end := displaced.End()
				if end == nil {
					t.Fatal("the connection was closed without GOODBYE")
				}
				if text, _ := wamptest.Details(end)["message"].(string); !strings.Contains(text, "another callee has taken over") {
					t.Errorf("GOODBYE has the message %q, want the reason", text)
				}
			})
		})
	}
}
