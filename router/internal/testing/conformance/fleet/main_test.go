// Package fleet_test tests the needs of large device fleets: login storms, presence, and per-device URIs.
package fleet_test

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) { suite.Main(m) }

// fleetRealm is routertest.OpenRealm with an authenticator, and with a role for its authorizer.
const fleetRealm = routertest.OpenRealm + `    - {name: asking, authorizer: {procedure: auth.authorize}}
  authenticators: [{methods: [ticket], procedure: auth.login}]
`

var policies = []string{"AllSides", "Majority"}

// threeRouters returns the configuration of three routers with a partition policy.
func threeRouters(policy, documents string) routertest.Config {
	return routertest.Config{Replicas: 3, Documents: documents + fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, partitionPolicy: %s}
`, policy)}
}

func ignore(*wamptest.Message) {}

// logIn joins with role as the ticket. The authenticators of these tests grant the role that the ticket names.
func logIn(t *testing.T, c *routertest.Cluster, at int, authID, role string) (*wamptest.Client, error) {
	t.Helper()
	return wamptest.LogIn(t, c.Dial(at, wamp.JSON), routertest.Realm, wamptest.WithTicket(authID, role))
}

func ticketOf(invocation *wamptest.Message) any { return invocation.Args[2].(map[string]any)["ticket"] }

// admitAll registers an authenticator that answers at once.
func admitAll(c *routertest.Cluster, at int) {
	callee := c.Join(at)
	must.Value(callee.Register("auth.login", nil, func(m *wamptest.Message) { callee.Yield(m, ticketOf(m)) }))
}
