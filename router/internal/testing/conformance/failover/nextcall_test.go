package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// afterAnswerInDrain runs a test just after a caller has received a result from a stopping router. details are added to the
// caller's HELLO. delay is the network latency from the caller to the router.
func afterAnswerInDrain(t *testing.T, details map[string]any, delay time.Duration, test func(*testing.T, *routertest.Cluster, *wamptest.Client)) {
	t.Helper()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		callee, caller := c.Join(1), c.JoinWith(0, details)
		_, err := callee.Register("app.work", nil, func(m *wamptest.Message) {
			time.AfterFunc(1400*time.Millisecond, func() { callee.Yield(m) }) // The call outlasts drainDelay.
		})
		if err != nil {
			t.Fatal(err)
		}
		reply := caller.StartCall("app.work")
		time.Sleep(10 * time.Millisecond)
		c.Net.SetPath(routertest.ClientIP, c.IP(0), memnet.Path{Delay: delay})
		stopped := c.Drain(0)
		if _, err := caller.Await(reply); err != nil {
			t.Fatal(err)
		}
		test(t, c, caller)
		<-stopped
	})
}

func TestStoppingRouterAnswersUnavailableToACallSentRightAfterTheCallersLastResult(t *testing.T) {
	t.Parallel()
	for _, delay := range []time.Duration{0, 30 * time.Millisecond, 100 * time.Millisecond, 170 * time.Millisecond} {
		afterAnswerInDrain(t, nil, delay, func(t *testing.T, _ *routertest.Cluster, caller *wamptest.Client) {
			time.Sleep(15 * time.Millisecond) // Let the client answer the router's ping before it sends the call.
			if _, err := caller.Call("app.work"); wamptest.URI(err) != wamp.ErrUnavailable {
				t.Errorf("with a delay of %v the next call ended with %v, want %s", delay, err, wamp.ErrUnavailable)
			}
		})
	}
}

// A stopping router waits only briefly for a caller's next call before it ends the session. Each bound includes up to 100 ms for the
// delayed answer to GOODBYE.
func TestStoppingRouterEndsAnIdleCallersSessionSoonAfterItsLastResult(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		repeats     bool
		delay, most time.Duration
	}{
		{false, 0, 45 * time.Millisecond},
		{false, 50 * time.Millisecond, 145 * time.Millisecond},
		{false, 400 * time.Millisecond, 330 * time.Millisecond},
		{true, 50 * time.Millisecond, 80 * time.Millisecond},
	} {
		details := map[string]any{"authextra": map[string]any{"repeats_calls": c.repeats}}
		afterAnswerInDrain(t, details, c.delay, func(t *testing.T, _ *routertest.Cluster, caller *wamptest.Client) {
			answered := time.Now()
			caller.End()
			if took := time.Since(answered); took > c.most {
				t.Errorf("with repeats_calls: %v and a delay of %v the session ended after %v, want at most %v", c.repeats, c.delay, took, c.most)
			}
		})
	}
}

// A stopping router also refuses the next call of a program that blocks its event loop after the first pong. Such a program sends
// nothing meanwhile, which the test simulates with a network delay.
func TestStoppingRouterAnswersUnavailableToACallDelayedByTheCallersBlockedEventLoop(t *testing.T) {
	t.Parallel()
	for _, busy := range []time.Duration{40 * time.Millisecond, 160 * time.Millisecond} {
		afterAnswerInDrain(t, nil, 0, func(t *testing.T, c *routertest.Cluster, caller *wamptest.Client) {
			time.Sleep(15 * time.Millisecond)
			c.Net.SetPath(routertest.ClientIP, c.IP(0), memnet.Path{Delay: busy})
			if _, err := caller.Call("app.work"); wamptest.URI(err) != wamp.ErrUnavailable {
				t.Errorf("after %v of work the next call ended with %v, want %s", busy, err, wamp.ErrUnavailable)
			}
		})
	}
}
