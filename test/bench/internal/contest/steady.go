package contest

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// steadyDuration is the minimum duration of a measurement. A p99.9 needs thousands of calls.
const steadyDuration = 3 * time.Second

// steadyWorks are open-loop workloads: callers keep their rate whether or not they get answers. A server pause then counts for every
// call that it delays. A caller that waits for each answer would count the pause only once.
var steadyWorks = []Work{
	{Callers: 60, Rate: 100, Callees: 4, Records: 1, Policy: "roundrobin", Only: Entry{Ours, wire.RawJSON, 1}},
	{Callers: 60, Rate: 100, Callees: 3, Records: 1, Policy: "roundrobin", Service: true, Only: Entry{Ours, wire.RawJSON, 3}},
	{Callers: 1, Rate: 1000, Callees: 1, Bulk: 8, Records: 1, Policy: "roundrobin", Only: Entry{Ours, wire.RawJSON, 1}},
}

// steady prints the latencies of the chosen steadyWorks, as the table of test/bench/README.md.
func (cfg Config) steady(ctx context.Context) error {
	cfg.Duration = max(cfg.Duration, steadyDuration)
	header := "\n| steady load | server | p50 | p99 | p99.9 | failed calls |\n|---|---|---|---|---|---|\n"
	for _, w := range steadyWorks {
		if !cfg.Only.MatchString(w.String()) {
			continue
		}
		reports, err := cfg.work(ctx, w)
		if err != nil {
			return fmt.Errorf("%v: %w", w, err)
		}
		fmt.Fprint(cfg.Out, header)
		header = ""
		printSteadyRows(cfg.Out, w, reports)
	}
	return nil
}

func printSteadyRows(out io.Writer, w Work, reports map[Entry][]*load.Report) {
	for _, e := range w.entries() {
		r := reports[e]
		if len(r) == 0 {
			continue
		}
		name := fmt.Sprintf("%d calls a second", w.Callers*w.Rate)
		if w.Service {
			name += fmt.Sprintf(", WampService, %d routers", e.Replicas)
		}
		if w.Bulk > 0 {
			name += fmt.Sprintf(", beside %.0f k events a second", median(of(r, bulkRate))/1000)
		}
		fmt.Fprintf(out, "| %s | %s | %s | %s | %s | %s |\n", name, e.Server,
			span(median(of(r, p50))), span(median(of(r, p99))), span(median(of(r, p999))), failures(r))
	}
}

func bulkRate(r *load.Report) float64 { return float64(r.BulkEvents) / r.Seconds }
