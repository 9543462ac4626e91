package metrics

import (
	"maps"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
)

// A scrape can see a call's duration before its outcome is recorded. Such a call must not count as ok, or the counter could fall in
// the next scrape.
func TestCallWithoutAnOutcomeIsNotOK(t *testing.T) {
	t.Parallel()
	counts := &dealer.ServedCounts{}
	counts.Times.Observe(time.Second)
	metrics := make(chan prometheus.Metric, seriesPerEntry)
	out := &sink{out: metrics, spareSeries: seriesPerEntry}
	totals := totalsOf(maps.All(map[string]*dealer.ServedCounts{"canary": counts}))
	totals.report(out.forRealm("realm1", "api", "api.get", "exact"), &dealer.Figures{})
	close(metrics)
	if len(metrics) == 0 {
		t.Fatal("the entry has no series")
	}
	for metric := range metrics {
		var series dto.Metric
		if err := metric.Write(&series); err != nil {
			t.Fatal(err)
		}
		if calls := series.GetCounter().GetValue(); calls != 0 {
			t.Errorf("%v has %v calls, want 0", series.GetLabel(), calls)
		}
	}
}
