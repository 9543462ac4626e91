package calls_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// largeService returns a WampService document for a pool with the procedures api.pN, and a spec.traffic entry for each instance
// api-N.
func largeService(procedures, entries int) string {
	var uris, traffic []string
	for i := range procedures {
		uris = append(uris, fmt.Sprintf("{uri: api.p%d}", i))
	}
	for i := range entries {
		traffic = append(traffic, fmt.Sprintf("{instances: api-%d, percent: 1}", i))
	}
	return routertest.OpenRealm + fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: api}
spec: {clusterRef: {name: test}, realm: realm1, invoke: roundrobin, procedures: [%s], traffic: [%s]}
`, strings.Join(uris, ", "), strings.Join(traffic, ", "))
}

// serveLargeService registers the procedures of largeService as one instance.
func serveLargeService(t *testing.T, c *routertest.Cluster, instance string, procedures int) *wamptest.Client {
	callee := c.JoinWith(0, map[string]any{"authextra": map[string]any{"instance": instance}})
	for i := range procedures {
		mustRegister(t, callee, fmt.Sprint("api.p", i), map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { callee.Yield(m) })
	}
	return callee
}

func callEach(t *testing.T, caller *wamptest.Client, numbers ...int) {
	t.Helper()
	for _, number := range numbers {
		if _, err := caller.Call(fmt.Sprint("api.p", number)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLargeServiceCountsTrafficByProcedure(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: largeService(12, 2)}, func(t *testing.T, c *routertest.Cluster) {
		serveLargeService(t, c, "api-0", 12)
		callEach(t, c.Join(0), 3, 3, 7)
		c.Declare(largeService(13, 1))
		metrics := c.Metrics()
		for label, want := range map[string]float64{`procedure="api.p3"`: 2, `procedure="api.p7"`: 1, `wamp_service="api"`: 3} {
			if got := metrics.Sum("traffic_calls_total", label, `instances="api-0"`); got != want {
				t.Errorf("%s has %v calls, want %v", label, got, want)
			}
		}
		for series := range metrics {
			if strings.HasPrefix(series, "traffic_") && strings.Contains(series, `"api.p0"`) {
				t.Fatalf("a procedure without calls has the series %s", series)
			}
		}

		var figures v1alpha1.RouterFigures
		if err := json.Unmarshal([]byte(c.Admin(0, "/v1/figures")), &figures); err != nil {
			t.Fatal(err)
		}
		calls := map[string]uint64{}
		for _, procedure := range figures.Procedures {
			for _, entry := range procedure.Traffic {
				calls[procedure.URI] += entry.Times.Count
			}
		}
		if got := fmt.Sprint(calls); got != "map[api.p3:2 api.p7:1]" {
			t.Errorf("/v1/figures has the calls %s, want %q", got, "map[api.p3:2 api.p7:1]")
		}
	})
}

func TestTrafficOfAServiceAddsUpBeyondItsLimits(t *testing.T) {
	t.Parallel()
	const procedures, entries = 40, 24 // These counts exceed both the memory for counters and the limit of 10,000 series.
	smallest := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.Memory = resource.NewQuantity(16<<20, resource.BinarySI)
	}
	routertest.Run(t, routertest.Config{Documents: largeService(procedures, entries), Configure: smallest}, func(t *testing.T, c *routertest.Cluster) {
		caller := c.Join(0)
		for instance := range entries {
			callee := serveLargeService(t, c, fmt.Sprint("api-", instance), procedures)
			for number := 1; number < procedures; number++ {
				callEach(t, caller, number)
			}
			callee.Kill()
			time.Sleep(time.Second)
		}
		before := c.Metrics()
		serveLargeService(t, c, "api-0", 1)
		callEach(t, caller, 0)
		after := c.Metrics()
		if got := after.Sum("traffic_calls_total"); got != entries*(procedures-1)+1 {
			t.Errorf("traffic_calls_total = %v, want %v", got, entries*(procedures-1)+1)
		}
		remainder := after.Sum("traffic_calls_total", `procedure=""`)
		if remainder != before.Sum("traffic_calls_total", `procedure=""`)+1 || remainder == after.Sum("traffic_calls_total") {
			t.Errorf("the series without a procedure label counts %v calls after one more call and %v before, want an increase of 1 and less than the total", remainder, before.Sum("traffic_calls_total", `procedure=""`))
		}
		if omitted := after.Sum("series_omitted"); omitted != 0 {
			t.Errorf("series_omitted = %v, want 0", omitted)
		}
	})
}

func TestRemainderOfAServiceKeepsItsCallsWhenSeriesAreFreed(t *testing.T) {
	t.Parallel()
	const procedures, entries = 40, 24 // These counts need more than 10,000 series.
	smallest := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.Memory = resource.NewQuantity(16<<20, resource.BinarySI)
	}
	routertest.Run(t, routertest.Config{Documents: largeService(procedures, entries), Configure: smallest}, func(t *testing.T, c *routertest.Cluster) {
		serveLargeService(t, c, "api-0", procedures)
		caller := c.Join(0)
		for number := range procedures {
			callEach(t, caller, number)
		}
		before := c.Metrics().Sum("traffic_calls_total", `procedure=""`, `outcome="ok"`)
		c.Declare(largeService(procedures, 1))
		after := c.Metrics()
		if got := after.Sum("traffic_calls_total", `procedure=""`, `outcome="ok"`); got != before || before == 0 {
			t.Errorf("the series without a procedure label went from %v to %v calls, want the same nonzero count", before, got)
		}
		if got := after.Sum("traffic_calls_total"); got != procedures {
			t.Errorf("the service has %v calls, want %d", got, procedures)
		}
	})
}
