package contest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
)

func TestSummaryComparesLikeWithLike(t *testing.T) {
	// Give each server a different CPU time, so that each ratio shows which servers were compared.
	perCall := map[string]time.Duration{Ours: 10 * time.Microsecond, NATS: 20 * time.Microsecond, Queue: 40 * time.Microsecond, Nexus: 100 * time.Microsecond}
	results := Results{Works: map[Work]map[Entry][]*load.Report{}}
	for _, w := range []Work{one, saturatedPool(10)} {
		results.Works[w] = map[Entry][]*load.Report{}
		for _, e := range w.entries() {
			if d := perCall[e.Server]; d > 0 && inSummary(w, e) {
				results.Works[w][e] = []*load.Report{{Calls: 1000, Seconds: 1, ServerCPU: 1000 * d, P50: d, P99: 3 * d}}
			}
		}
	}
	var out strings.Builder
	cfg := Config{Out: &out, Policy: "random", Chart: filepath.Join(t.TempDir(), "chart.svg")}
	if err := cfg.summarize(results); err != nil {
		t.Fatal(err)
	}
	svg, err := os.ReadFile(cfg.Chart)
	if err != nil {
		t.Fatal(err)
	}
	out.Write(svg)
	for _, want := range []string{
		"1x1 | 16 B | rawsocket/msgpack | 1 k | 10 µs | 0.50 | 0.10 |",
		"10 callees | 1 record | rawsocket/json | 1 k | 10 µs | 0.25 (JetStream) | - |",
		"| wamp-router | 10 µs | 30 µs |\n| nats-server | 20 µs | 60 µs |\n| nexus | 100 µs | 300 µs |",
		">0.50<", ">0.25 (JetStream)<",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the summary lacks %q:\n%s", want, &out)
		}
	}
}

func TestFleetTable(t *testing.T) {
	results := fleetResults{
		Ours: {{Connect: 3 * time.Second, Lost: time.Second, Memory: 40_000 << 10, Peak: 300 << 20}},
		NATS: {{Connect: 2 * time.Second, Lost: time.Second / 2, Memory: 100_000 << 10, Peak: 500 << 20}},
	}
	var out strings.Builder
	results.print(&out, 1000)
	const want = `| CPU time to connect | 3.00 ms | 2.00 ms | 1.50 |
| CPU time after a lost router | 1.00 ms | 0.50 ms | 2.00 |
| memory | 40 KiB | 100 KiB | 0.40 |
| peak memory of one router, for all devices | 300 MiB | 500 MiB | 0.60 |
`
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("the table is\n%swant\n%s", &out, want)
	}
}

// The latency table shows failed calls, so that a server cannot get a low tail latency unnoticed by refusing calls.
func TestSteadyRowsShowFailedCalls(t *testing.T) {
	w := steadyWorks[0]
	const ms = time.Millisecond
	reports := map[Entry][]*load.Report{
		w.Only:                        {{Calls: 98, P50: ms, P99: 2 * ms, P999: 3 * ms, Errors: map[string]uint64{"no answer": 2}}},
		comparableEntry(w.Only, NATS): {{Calls: 100, P50: 4 * ms, P99: 5 * ms, P999: 60 * ms}},
	}
	var out strings.Builder
	printSteadyRows(&out, w, reports)
	const want = `| 6000 calls a second | wamp-router | 1000 µs | 2000 µs | 3000 µs | 2 of 100 |
| 6000 calls a second | nats-server | 4000 µs | 5000 µs | 60.0 ms | 0 |
`
	if out.String() != want {
		t.Errorf("the rows are\n%swant\n%s", &out, want)
	}
}
