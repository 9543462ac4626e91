package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Listed errors eject at most half of a pool. That limit does not apply to timeouts, even if the pool has a list.
func TestTimeoutsEjectMostWorkersBesideListedErrors(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("pool", "invoke: roundrobin, outlierDetection: {errors: [com.pool.broken]}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		raisingPool(t, c, "pool.work", 3, wamp.ErrTimeout, nil)
		if failed := errorsOf(c, "pool.work"); failed[wamp.ErrTimeout] == 0 {
			t.Errorf("the first calls got %v, want timeouts", failed)
		}
		if failed := errorsOf(c, "pool.work"); len(failed) > 0 {
			t.Errorf("later calls got %v, want no error", failed)
		}
	})
}

func TestRandomKeepsTheShareOfASmallWorkerBesideEjectedOnes(t *testing.T) {
	t.Parallel()
	const fields = "invoke: random, outlierDetection: {consecutiveFailures: 1}, traffic: [{instances: small, percent: 12}]"
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + routertest.Service("pool", fields)}, func(t *testing.T, c *routertest.Cluster) {
		for _, name := range []string{"", "", "", "", "", "", "large", "small"} {
			worker := joinWorker(c, 0, name)
			must.Value(worker.Register("pool.work", map[string]any{"invoke": "random"}, func(m *wamptest.Message) {
				if name == "" {
					worker.Fail(m, wamp.ErrTimeout)
					return
				}
				worker.Yield(m, name)
			}))
		}
		const calls = 600
		caller := c.Join(0)
		served := map[any]int{}
		for range calls {
			// Each broken worker fails a call before it is ejected.
			if result, err := caller.Call("pool.work"); err == nil {
				served[result.Args[0]]++
			}
			time.Sleep(time.Millisecond)
		}
		if served["large"] <= calls*3/4 || served["small"] == 0 {
			t.Errorf("the workers served %v of %d calls, want about 12%% at the small one and the rest at the large one", served, calls)
		}
	})
}
