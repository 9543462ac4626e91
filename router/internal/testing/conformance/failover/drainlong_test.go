package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A stream keeps the only callee at a stopping router until the deadline. A long call that could not finish by then waits for the
// callee's next session, while short calls are still delivered.
func TestStoppingRouterHoldsBackALongCallUntilItsCalleeHasReconnected(t *testing.T) {
	t.Parallel()
	const long = 15 * time.Second
	documents := routertest.OpenRealm + routertest.Service("shop", "invoke: first")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		serve := func(callee *wamptest.Client) {
			for uri, handle := range map[string]func(*wamptest.Message){
				"shop.watch":  func(m *wamptest.Message) { callee.YieldOptions(m, map[string]any{"progress": true}) },
				"shop.report": func(m *wamptest.Message) { time.AfterFunc(long, func() { callee.Yield(m) }) },
				"shop.price":  func(m *wamptest.Message) { callee.Yield(m) },
			} {
				if _, err := callee.Register(uri, nil, handle); err != nil {
					t.Fatal(err)
				}
			}
		}
		serve(c.Join(0))
		caller := c.Join(2)
		if _, err := caller.Call("shop.report"); err != nil {
			t.Fatal(err)
		}
		caller.StartOptions("shop.watch", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(time.Second)

		drained := c.Drain(0)
		time.Sleep(7 * time.Second)
		report := c.Join(2).StartCall("shop.report")
		for range 8 {
			time.Sleep(time.Second)
			began := time.Now()
			if _, err := caller.Call("shop.price"); err != nil || time.Since(began) > 100*time.Millisecond {
				t.Fatalf("a short call took %v with error %v, want a result within 100 ms", time.Since(began), err)
			}
		}
		<-drained
		serve(c.Join(1))
		if _, err := caller.Await(report); err != nil {
			t.Errorf("the long call: unexpected error: %v", err)
		}
	})
}

func TestCallStillWaitingAtTheDrainDeadlineFailsAsNotExecuted(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("shop", "invoke: first, hold: 1m")
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		if _, err := c.Join(1).Register("slow", nil, func(*wamptest.Message) {}); err != nil {
			t.Fatal(err)
		}
		caller := c.Join(0)
		running := caller.StartCall("slow")
		waiting := caller.StartCall("shop.place")
		time.Sleep(time.Second)
		<-c.Drain(0)

		answer := wamptest.Receive(t, waiting)
		if answer.URI != wamp.ErrUnavailable || !strings.Contains(fmt.Sprint(answer.Args), "not executed") {
			t.Errorf("the waiting call ended with %s %v, want unavailable with the words \"not executed\"", answer.URI, answer.Args)
		}
		select {
		case answer := <-running:
			if answer != nil && answer.URI == wamp.ErrUnavailable {
				t.Errorf("the running call ended with %s %v, which wrongly implies that it was not executed", answer.URI, answer.Args)
			}
		default:
		}
	})
}
