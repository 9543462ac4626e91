package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// afterAnswerInDrain runs a test when a caller with some details of HELLO has got a result from a router that stops.
func afterAnswerInDrain(t *testing.T, details map[string]any, test func(*testing.T, *wamptest.Client)) {
	t.Helper()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		callee, caller := c.Join(1), c.JoinWith(0, details)
		_, err := callee.Register("app.work", nil, func(m *wamptest.Message) {
			time.AfterFunc(1400*time.Millisecond, func() { callee.Yield(m) }) // longer than drainDelay
		})
		if err != nil {
			t.Fatal(err)
		}
		reply := caller.StartCall("app.work")
		time.Sleep(10 * time.Millisecond)
		stopped := c.Drain(0)
		if _, err := caller.Await(reply); err != nil {
			t.Fatal(err)
		}
		test(t, caller)
		<-stopped
	})
}

func TestStoppingRouterRefusesTheNextCall(t *testing.T) {
	t.Parallel()
	afterAnswerInDrain(t, nil, func(t *testing.T, caller *wamptest.Client) {
		time.Sleep(100 * time.Millisecond)
		if _, err := caller.Call("app.work"); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("the next call ended with %v, want %s", err, wamp.ErrUnavailable)
		}
	})
}

func TestWaitForTheNextCallIsShort(t *testing.T) {
	t.Parallel()
	for repeats, most := range map[bool]time.Duration{false: 250 * time.Millisecond, true: 50 * time.Millisecond} {
		afterAnswerInDrain(t, map[string]any{"authextra": map[string]any{"repeats_calls": repeats}}, func(t *testing.T, caller *wamptest.Client) {
			answered := time.Now()
			caller.End()
			if took := time.Since(answered); took > most {
				t.Errorf("with repeats_calls: %v the session ended after %v, want at most %v", repeats, took, most)
			}
		})
	}
}
