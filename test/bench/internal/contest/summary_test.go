package contest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

func TestSummaryComparesLikeWithLike(t *testing.T) {
	// Each server has a time of its own, so a ratio shows which one was compared.
	perCall := map[string]time.Duration{Ours: 10 * time.Microsecond, NATS: 20 * time.Microsecond, Queue: 40 * time.Microsecond, Nexus: 100 * time.Microsecond}
	results := Results{Works: map[Work]map[Entry][]*load.Report{}}
	for _, w := range []Work{one, saturatedPool(10), events(64, 1, 45, wire.Converted)} {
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
		"json to msgpack | 1 k | 10 µs | no counterpart | - |",
		"| wamp-router | 10 µs | 30 µs |\n| nats-server | 20 µs | 60 µs |\n| nexus | 100 µs | 300 µs |",
		">0.50<", ">0.25 (JetStream)<", ">no counterpart<",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the summary lacks %q:\n%s", want, &out)
		}
	}
}
