package operations_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The series of each outcome starts at 0, because Prometheus sees no increase in a series that begins above 0.
func TestEachOutcomeBeginsAtZero(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "only", answers)
		callFor(s.caller, "orders.get", time.Second)
		metrics := s.Metrics()
		for _, outcome := range []string{"error", "timeout", "canceled", "lost", "unavailable", "no_callee", "refused"} {
			name := fmt.Sprintf(`procedure_calls_total{match="prefix",outcome=%q,procedure="orders.",realm="realm1"}`, outcome)
			if n, exists := metrics[name]; !exists || n != 0 {
				s.t.Errorf("%s = %v (exists: %t), want an existing series at 0", name, n, exists)
			}
		}
	})
}

func TestOutcomesAtZeroDisplaceNoSeries(t *testing.T) {
	t.Parallel()
	const limit = 10_000
	uris, documents := declareMany(235) // These procedures fit the series limit only if outcomes at 0 are left out.
	smallest := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.Memory = resource.NewQuantity(16<<20, resource.BinarySI)
	}
	documents = strings.ReplaceAll(documents, "invoke: first", "invoke: first, standbys: 0")
	routertest.Run(t, routertest.Config{Documents: documents, Configure: smallest}, func(t *testing.T, c *routertest.Cluster) {
		client := startInstance(t, c, 0, "only", uris...)
		for _, uri := range uris {
			client.StartCall(uri)
		}
		time.Sleep(2 * time.Second)
		metrics := c.Metrics()
		counted := int(metrics.Sum("procedure_call_wait_seconds_count"))
		if omitted := metrics.Sum("series_omitted"); counted != len(uris) || omitted != 0 {
			t.Errorf("%d of %d procedures have their series, and %v series are omitted, want all and 0", counted, len(uris), omitted)
		}
		if got := strings.Count(c.Admin(0, "/metrics"), `realm="realm1"`); got != limit {
			t.Errorf("the realm has %d series, want %d", got, limit)
		}
	})
}
