package failover_test

import (
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A drain lets callbacks through while it pauses the other calls of a callee. A stream keeps the callee at the stopping router until
// the deadline. At all times, one of the callee's calls is waiting for another service that calls back.
func TestStoppingRouterDeliversNestedCallsToACalleeWhileItsOtherCallsAreHeld(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("orders", "invoke: first")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		var running sync.WaitGroup
		defer running.Wait()
		register := func(callee *wamptest.Client, uri string, handle func(*wamptest.Message)) {
			if _, err := callee.Register(uri, nil, handle); err != nil {
				t.Fatal(err)
			}
		}
		relay := func(callee *wamptest.Client, after time.Duration, uri string) func(*wamptest.Message) {
			return func(m *wamptest.Message) {
				running.Go(func() {
					time.Sleep(after)
					_, _ = callee.Call(uri) // The error is ignored, because the test checks only the outer call.
					callee.Yield(m)
				})
			}
		}
		serveOrders := func(orders *wamptest.Client) {
			register(orders, "orders.watch", func(m *wamptest.Message) { orders.YieldOptions(m, map[string]any{"progress": true}) })
			register(orders, "orders.get", func(m *wamptest.Message) { orders.Yield(m) })
			register(orders, "orders.place", relay(orders, 0, "stock.reserve"))
		}
		serveOrders(c.Join(0))
		stock := c.Join(1)
		register(stock, "stock.reserve", relay(stock, 300*time.Millisecond, "orders.get"))
		caller := c.Join(2)
		caller.StartOptions("orders.watch", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(time.Second)

		drained := c.Drain(0)
		for end := time.Now().Add(22 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
			answer := caller.StartCall("orders.place")
			running.Go(func() {
				if _, err := caller.Await(answer); err != nil {
					t.Error(err)
				}
			})
		}
		<-drained
		serveOrders(c.Join(1))
	})
}
