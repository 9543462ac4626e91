package goclient_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const isActiveURI = "com.billing.active"

// startInstance starts a service whose procedure returns Service.Active.
func startInstance(t *testing.T, c *routertest.Cluster, name string, router int) (service *client.Service, stop func()) {
	t.Helper()
	service = newService(c, name, router)
	service.Procedure(isActiveURI, func(context.Context, *client.Invocation) (any, error) { return service.Active() })
	return service, startService(t, service)
}

func expectActive(t *testing.T, service *client.Service, want bool) {
	t.Helper()
	if got, err := service.Active(); got != want || err != nil {
		t.Fatalf("Active of %s = %t, %v, want %t", service.Instance(), got, err, want)
	}
}

func TestHandlerOfANewlyElectedInstanceReadsActive(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		one, _ := startInstance(t, c, "one", 0)
		must.Succeed(t, one.WaitActive(within(t), true))
		two, _ := startInstance(t, c, "two", 1)
		expectActive(t, two, false)
		caller := dial(t, virtual(c, 2))
		for _, next := range []*client.Service{two, one, two} {
			must.Value(caller.Call(t.Context(), "wamp.registration.switchover", isActiveURI, client.Kwargs{"to": next.Instance()}))
			if got := must.Value(caller.Call(t.Context(), isActiveURI)).Args()[0]; got != true {
				t.Errorf("the handler of %s read %v, want true", next.Instance(), got)
			}
			c.Settle()
			expectActive(t, one, next == one)
			expectActive(t, two, next == two)
		}
	})
}

func TestIsolatedInstanceBecomesInactive(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		one, _ := startInstance(t, c, "one", 0)
		must.Succeed(t, one.WaitActive(within(t), true))
		two, _ := startInstance(t, c, "two", 1)
		c.Split(0)
		began := time.Now()
		must.Succeed(t, one.WaitActive(within(t), false))
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the isolated instance stayed active for %v, want at most 3s", took)
		}
		must.Succeed(t, two.WaitActive(within(t), true))
		time.Sleep(10 * time.Second)
		expectActive(t, one, false)
		c.Heal()
		time.Sleep(30 * time.Second)
		expectActive(t, one, false)
		expectActive(t, two, true)
	})
}

func TestActiveFollowsTheDeclarations(t *testing.T) {
	undeclared := strings.ReplaceAll(billingService, "com.billing.", "com.other.")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: undeclared}, func(t *testing.T, c *routertest.Cluster) {
		one, _ := startInstance(t, c, "one", 0)
		for range 2 {
			if err := one.WaitActive(within(t), true); !errors.Is(err, client.ErrNoElection) {
				t.Fatalf("WaitActive without a WampService = %v, want ErrNoElection", err)
			}
			c.Declare(billingService)
			time.Sleep(5 * time.Second)
			expectActive(t, one, true)
			c.Declare(undeclared)
			time.Sleep(5 * time.Second)
		}
	})
}

func TestActiveWithEachKindOfDeclaration(t *testing.T) {
	procedure := routertest.OpenRealm + `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: active}
spec: {clusterRef: {name: test}, realm: realm1, uri: com.billing.active, invoke: first, enforcement: Override, failover: {}}
`
	for name, test := range map[string]struct {
		documents string
		one, two  bool
	}{
		"pool":          {billingService + "  invoke: roundrobin\n", true, true},
		"last":          {billingService + "  invoke: last\n", false, true},
		"single":        {billingService + "  invoke: single\n", true, false},
		"WampProcedure": {procedure, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: test.documents}, func(t *testing.T, c *routertest.Cluster) {
				one, stopOne := startInstance(t, c, "one", 0)
				two := newService(c, "two", 1)
				two.Procedure(isActiveURI, answering("two"))
				expectActive(t, two, false)
				ended := make(chan error)
				ctx, stopTwo := context.WithCancel(t.Context())
				go func() { ended <- two.Run(ctx) }() // with single, it does not become ready
				time.Sleep(5 * time.Second)
				expectActive(t, one, test.one)
				expectActive(t, two, test.two)

				stopOne()
				expectActive(t, one, false)
				if err := one.WaitActive(within(t), true); !errors.Is(err, client.ErrClosed) {
					t.Errorf("WaitActive after the stop = %v, want ErrClosed", err)
				}
				must.Succeed(t, two.WaitActive(within(t), true))
				stopTwo()
				must.Succeed(t, <-ended)
			})
		})
	}
}
