package monitoring

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/wamp-operator/wamp-operator/router"
)

// timeSeries is one series in a promqltest "load" command.
type timeSeries struct {
	labels labels.Labels
	values []parser.SequenceValue
}

var absent = parser.SequenceValue{Omitted: true}

func (s timeSeries) name() string { return s.labels.Get("__name__") }

func (s timeSeries) isCounter() bool { return strings.HasSuffix(s.name(), "_total") }

func (s timeSeries) countsSuccesses() bool {
	return s.labels.Get("result") == "ok" || s.labels.Get("outcome") == "ok"
}

// parseSeries parses one series in promtool's notation. If a router metric has no pod label, it adds the target labels for pod.
func parseSeries(t *testing.T, line, pod string) timeSeries {
	t.Helper()
	parsed, values, err := parser.NewParser(parser.Options{}).ParseSeriesDesc(strings.TrimSpace(line))
	if err != nil {
		t.Fatalf("parsing the series %s: %v", line, err)
	}
	s := timeSeries{parsed, values}
	if strings.HasPrefix(s.name(), "wamp_router_") && !parsed.Has("pod") {
		s.labels = labels.NewBuilder(parsed).Set("namespace", "apps").Set("wamp_cluster", "demo").Set("pod", pod).Labels()
	}
	return s
}

func loadCommand(step time.Duration, all []timeSeries) string {
	var b strings.Builder
	fmt.Fprintf(&b, "load %.0fs\n", step.Seconds())
	for _, s := range all {
		fmt.Fprintf(&b, "  %s %s\n", s.labels, strings.Trim(fmt.Sprint(s.values), "[]"))
	}
	return b.String()
}

// scrapeFreshRouters returns one scrape of each of three routers that have had no client.
func scrapeFreshRouters(t *testing.T) [][]timeSeries {
	t.Helper()
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{"testdata/fresh.yaml"}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer dev.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	scrapes := make([][]timeSeries, len(dev.Routers))
	for i, r := range dev.Routers {
		for line := range strings.Lines(strings.ReplaceAll(metricsPage(t, r), `peer="dev-`, `peer="demo-`)) {
			if strings.HasPrefix(line, "wamp_router_") {
				scrapes[i] = append(scrapes[i], parseSeries(t, line, fmt.Sprint("demo-", i)))
			}
		}
	}
	return scrapes
}

func metricsPage(t *testing.T, r *router.Router) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.AdminAddress()+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("GET /metrics returned %s (read error: %v), want 200 OK", response.Status, err)
	}
	return string(page)
}

// atFreshRouter returns an hour of series in which a fault begins after ten minutes, at a router where nothing has ever
// succeeded. A series that a fresh router does not export is absent until the fault begins, or for a counter until it
// exceeds 0.
func atFreshRouter(t *testing.T, fresh []timeSeries, fault string) string {
	t.Helper()
	const before = 10
	var all []timeSeries
	for _, s := range fresh {
		all = append(all, timeSeries{s.labels, slices.Repeat(s.values, 61)})
	}
	for line := range strings.Lines(fault) {
		s := parseSeries(t, line, "demo-0")
		at := slices.IndexFunc(all, func(other timeSeries) bool { return labels.Equal(other.labels, s.labels) })
		switch {
		case s.countsSuccesses():
		case at >= 0:
			copy(all[at].values[before:], s.values)
		default:
			s.values = append(slices.Repeat([]parser.SequenceValue{absent}, before), s.values...)
			for i := range s.values {
				if s.isCounter() && s.values[i].Value == 0 {
					s.values[i] = absent
				}
			}
			all = append(all, s)
		}
	}
	return loadCommand(time.Minute, all)
}

// activity is what clients do at each router of a healthy cluster. The value is the most that a counter grows between
// two scrapes, or that a gauge reaches.
const activity = `wamp_router_calls_total{result="ok"} 6000
wamp_router_calls_timed_out_total{realm="r"} 20
wamp_router_procedure_calls_total{realm="r", procedure="p", match="exact", outcome="ok"} 6000
wamp_router_procedure_calls_total{realm="r", procedure="p", match="exact", outcome="timeout"} 20
wamp_router_procedure_calls_total{realm="r", procedure="p", match="exact", outcome="no_callee"} 1
wamp_router_procedure_queue_refusals_total{realm="r", procedure="p", match="exact"} 10
wamp_router_procedure_backlog_age_seconds{realm="r", procedure="p", match="exact"} 1
wamp_router_authentications_total{realm="r", method="ticket", result="ok"} 100
wamp_router_authentications_total{realm="r", method="ticket", result="denied"} 10
wamp_router_authentications_total{realm="other", method="other", result="denied"} 10
wamp_router_connections_dropped_total{reason="silence"} 10
wamp_router_webhook_events_total{realm="r", webhook="w", outcome="delivered"} 100`

// fleets is the number of simulated realms in which up to 30 callees come and go. More realms make a false alert more likely to show.
const fleets = 20

// churn returns a load command for PromQL tests, with one hour of metrics from a healthy cluster whose clients come and go.
// Each router is scraped at a different time.
func churn(t *testing.T, fresh [][]timeSeries, interval time.Duration) string {
	t.Helper()
	random := rand.New(rand.NewPCG(1, uint64(interval)))
	step := interval / time.Duration(len(fresh))
	lines := strings.Split(activity, "\n")
	for realm := range fleets {
		lines = append(lines, fmt.Sprintf(`wamp_router_callees{realm="fleet%d"} 30`, realm))
	}
	all := []timeSeries{parseSeries(t, fmt.Sprintf(`up{job="wamp-operator"} 1x%d`, time.Hour/step), "")}
	for i, scrape := range fresh {
		record := func(s timeSeries, read func() float64) {
			s.values = slices.Repeat([]parser.SequenceValue{absent}, int(time.Hour/step))
			for at := i; at < len(s.values); at += len(fresh) {
				s.values[at] = parser.SequenceValue{Value: read()}
			}
			all = slices.DeleteFunc(all, func(other timeSeries) bool { return labels.Equal(other.labels, s.labels) })
			all = append(all, s)
		}
		for _, s := range scrape {
			record(s, func() float64 { return s.values[0].Value })
		}
		for _, line := range lines {
			s := parseSeries(t, line, fmt.Sprint("demo-", i))
			value := 0
			record(s, func() float64 {
				if !s.isCounter() {
					value = 0
				}
				value += random.IntN(int(s.values[0].Value) + 1)
				return float64(value)
			})
		}
	}
	return loadCommand(step, all)
}
