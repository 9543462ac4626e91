package metrics

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// Every metric is documented in docs/metrics.md. All metrics of the leading operator have the label wamp_cluster, except for
// the one about namespaces that other operators own.
func TestMetricsAreDocumented(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "metrics.md"))
	if err != nil {
		t.Fatal(err)
	}
	described := make(chan *prometheus.Desc, 100)
	new(Collector).Describe(described)
	of := len(described)
	Build{}.Describe(described)
	Readiness{}.Describe(described)
	close(described)
	count, name := 0, regexp.MustCompile(`fqName: "([^"]+)"`)
	for d := range described {
		count++
		found := name.FindStringSubmatch(d.String())
		if found == nil || !strings.Contains(string(page), "`"+found[1]+"`") {
			t.Errorf("docs/metrics.md does not have %s", d)
		}
		if count <= of && d != otherOperatorDesc && !strings.Contains(d.String(), "wamp_cluster") {
			t.Errorf("%s lacks the label wamp_cluster", d)
		}
	}
	if count != 15 {
		t.Errorf("%d metrics are described, want 15", count)
	}
}

// A standby operator exports no cluster metrics, because two operators would count everything twice.
func TestWhoWaitsShowsNothing(t *testing.T) {
	registry := prometheus.NewRegistry()
	if err := registry.Register(&Collector{Elected: make(chan struct{})}); err != nil {
		t.Fatal(err)
	}
	families, err := registry.Gather()
	if err != nil || len(families) > 0 {
		t.Errorf("a standby exports %d metrics (error: %v), want none", len(families), err)
	}
}
