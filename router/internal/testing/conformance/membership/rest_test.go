package membership_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// stepsIn returns in how many milliseconds of the time d the first router runs its cluster protocol.
func stepsIn(c *routertest.Cluster, d time.Duration) (steps int) {
	for range d / time.Millisecond {
		time.Sleep(time.Millisecond)
		synctest.Wait()
		if c.Router(0).SinceLastStep() < time.Millisecond {
			steps++
		}
	}
	return steps
}

func TestIdleRouterLeavesOutTicks(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("plain", "invoke: first, enforcement: Override") + routertest.Service("elected", "enforcement: Override")
	for _, routers := range []int{1, 3} {
		routertest.Run(t, routertest.Config{Replicas: routers, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			for i := range 2 {
				callee := c.Join(i)
				for _, uri := range []string{"plain", "elected.work"} {
					_, err := callee.Register(uri, nil, func(*wamptest.Message) {})
					must.Succeed(t, err)
				}
			}
			time.Sleep(20 * time.Second)
			if got, most := stepsIn(c, time.Second), int(time.Second/core.RestInterval)+1; got > most {
				t.Errorf("one of %d idle routers makes %d steps a second, want at most %d", routers, got, most)
			}

			for stepsIn(c, time.Millisecond) == 0 { // wait until a rest begins
			}
			c.Join(0)
			time.Sleep(core.TickInterval / 2) // the steps for the new session are over by then
			if stepsIn(c, core.TickInterval) == 0 {
				t.Errorf("with %d routers, no tick follows an input within %v", routers, core.TickInterval)
			}
		})
	}
}
