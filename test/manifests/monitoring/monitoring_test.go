package monitoring

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/prometheus/promql/parser"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/yaml"

	_ "github.com/wamp-operator/wamp-operator/controllers" // with what controller-runtime registers
	operator "github.com/wamp-operator/wamp-operator/controllers/metrics"
	"github.com/wamp-operator/wamp-operator/router"
)

// target lists the labels that Prometheus adds to scraped series through the ServiceMonitor and the PodMonitors.
var target = []string{"job", "namespace", "pod", "instance", "container", "endpoint", "service", "wamp_cluster"}

// description extracts a metric's name and labels from the text of a Desc, which has no accessors for them.
var description = regexp.MustCompile(`fqName: "([^"]+)".*variableLabels: \{([^}]*)\}`)

// exposed returns the label names of every metric, by metric name.
func exposed(t *testing.T) map[string][]string {
	t.Helper()
	registry, ok := metrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("the operator's registry does not describe its metrics")
	}
	known := map[string][]string{"up": {}}
	for _, describe := range []func(chan<- *prometheus.Desc){
		router.DescribeMetrics, (&operator.Collector{}).Describe, operator.Build{}.Describe, operator.Readiness{}.Describe, registry.Describe,
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}).Describe, collectors.NewGoCollector().Describe,
	} {
		descriptions := make(chan *prometheus.Desc)
		go func() { describe(descriptions); close(descriptions) }()
		for d := range descriptions {
			m := description.FindStringSubmatch(d.String())
			if m == nil {
				t.Fatalf("cannot parse the metric description %s", d)
			}
			var names []string
			for name := range strings.SplitSeq(m[2], ",") {
				names = append(names, strings.TrimSpace(strings.TrimPrefix(name, "c(")))
			}
			known[m[1]] = names
			// Assume that any metric may be a histogram, since a Desc does not reveal its type.
			known[m[1]+"_bucket"] = append([]string{"le"}, names...)
		}
	}
	return known
}

// check parses a PromQL expression, and checks that each metric and label in it is known.
func check(t *testing.T, where, expression string, known map[string][]string) {
	t.Helper()
	// Replace Grafana's variables with a valid duration or pattern.
	expression = strings.NewReplacer("$__rate_interval", "5m", "$namespace", ".*", "$cluster", ".*", "$procedure", ".*").Replace(expression)
	parsed, err := parser.NewParser(parser.Options{}).ParseExpr(expression)
	if err != nil {
		t.Errorf("%s: cannot parse the query: %v\n%s", where, err, expression)
		return
	}
	allowed := slices.Clone(target)
	var grouping []string
	parser.Inspect(parsed, func(node parser.Node, _ []parser.Node) error {
		switch n := node.(type) {
		case *parser.VectorSelector:
			names, there := known[n.Name]
			if !there {
				t.Errorf("%s: neither the routers nor the operator export the metric %q", where, n.Name)
			}
			allowed = append(allowed, names...)
			for _, m := range n.LabelMatchers {
				if m.Name != "__name__" && !slices.Contains(target, m.Name) && !slices.Contains(names, m.Name) {
					t.Errorf("%s: %s has no label %q", where, n.Name, m.Name)
				}
			}
		case *parser.AggregateExpr:
			grouping = append(grouping, n.Grouping...)
		}
		return nil
	})
	for _, label := range grouping {
		if !slices.Contains(allowed, label) {
			t.Errorf("%s: groups by %q, which none of its metrics has", where, label)
		}
	}
}

type rules struct {
	Groups []struct {
		Rules []struct {
			Alert, Expr, For    string
			Labels, Annotations map[string]string
		}
	}
}

// labelUse matches the labels that an annotation's template uses.
var labelUse = regexp.MustCompile(`\$labels\.(\w+)`)

// Each alert uses only existing metrics and labels, and has a summary, a description and a runbook.
func TestAlerts(t *testing.T) {
	var file rules
	read(t, "../../../charts/wamp-operator/files/alerts.yaml", &file)
	known, seen := exposed(t), map[string]bool{}
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			check(t, rule.Alert, rule.Expr, known)
			if seen[rule.Alert] || rule.Alert == "" {
				t.Errorf("the alert name %q is empty or not unique", rule.Alert)
			}
			seen[rule.Alert] = true
			if rule.For == "" || !slices.Contains([]string{"critical", "warning"}, rule.Labels["severity"]) {
				t.Errorf("%s: for %q, severity %q; want a duration, and the severity critical or warning", rule.Alert, rule.For, rule.Labels["severity"])
			}
			for _, about := range []string{"summary", "description", "runbook"} {
				if rule.Annotations[about] == "" {
					t.Errorf("%s has no %s", rule.Alert, about)
				}
			}
			for _, text := range rule.Annotations {
				for _, use := range labelUse.FindAllStringSubmatch(text, -1) {
					if left := remaining(t, rule.Expr); left != nil && !slices.Contains(left, use[1]) {
						t.Errorf("%s: the label %s does not come out of its expression", rule.Alert, use[1])
					}
				}
			}
		}
	}
	if len(seen) == 0 {
		t.Error("there are no alerts")
	}
}

// remaining returns the labels that the outermost aggregation keeps, or nil if there is no aggregation.
func remaining(t *testing.T, expression string) (names []string) {
	t.Helper()
	parsed, err := parser.NewParser(parser.Options{}).ParseExpr(expression)
	if err != nil {
		return nil
	}
	parser.Inspect(parsed, func(node parser.Node, _ []parser.Node) error {
		if n, ok := node.(*parser.AggregateExpr); ok && names == nil {
			names = n.Grouping
		}
		return nil
	})
	return names
}

// Each panel of the dashboard queries only existing metrics and labels.
func TestDashboard(t *testing.T) {
	data, err := os.ReadFile("../../../charts/wamp-operator/files/dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct {
			ID          int
			Type, Title string
			Targets     []struct{ Expr, LegendFormat string }
		}
		Templating struct {
			List []struct{ Name, Definition string }
		}
	}
	if err := json.Unmarshal(data, &dashboard); err != nil {
		t.Fatal(err)
	}
	known, ids := exposed(t), map[int]bool{}
	for _, panel := range dashboard.Panels {
		if ids[panel.ID] {
			t.Errorf("two panels with the id %d", panel.ID)
		}
		ids[panel.ID] = true
		if panel.Type != "row" && len(panel.Targets) == 0 {
			t.Errorf("%s shows nothing", panel.Title)
		}
		for _, target := range panel.Targets {
			check(t, panel.Title, target.Expr, known)
			for _, classic := range regexp.MustCompile(`(wamp_router_\w+)_bucket`).FindAllStringSubmatch(target.Expr, -1) {
				if !strings.Contains(target.Expr, classic[1]+"{") {
					t.Errorf("%s is empty without classic buckets", panel.Title)
				}
			}
			left := remaining(t, strings.NewReplacer("$__rate_interval", "5m").Replace(target.Expr))
			for _, use := range regexp.MustCompile(`{{(\w+)}}`).FindAllStringSubmatch(target.LegendFormat, -1) {
				if !slices.Contains(left, use[1]) {
					t.Errorf("%s: the label %s does not come out of %s", panel.Title, use[1], target.Expr)
				}
			}
		}
	}
	for _, v := range dashboard.Templating.List {
		if m := regexp.MustCompile(`^label_values\((\w+)`).FindStringSubmatch(v.Definition); m != nil {
			check(t, v.Name, m[1], known)
		}
	}
}

// Each metric of the routers and the operator is used by the dashboard or an alert, or is listed as left out on purpose.
func TestNothingForgotten(t *testing.T) {
	var asked strings.Builder
	for _, path := range []string{"../../../charts/wamp-operator/files/dashboard.json", "../../../charts/wamp-operator/files/alerts.yaml"} {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		asked.Write(data)
	}
	leftOut := []string{
		"wamp_operator_events_left_out_total", // A Kubernetes event reports the same condition.
		"wamp_router_limit",                   // This metric only repeats the configuration.
		"wamp_router_problems",                // This metric only counts the series of wamp_router_problem.
		"wamp_router_procedure_calls_unmet",   // This metric is for autoscalers. The dashboard shows the refusals.
		"wamp_router_retained_events",         // The dashboard shows the memory of retained events instead.
		"wamp_router_history_events",          // The dashboard shows the memory of the history instead.
		"wamp_router_sessions_refused_total",  // These refusals are rare, and the log has their details.
		"wamp_router_whole_lists_total",       // This metric is for diagnosis: it says which way the lists travel.
	}
	for name := range exposed(t) {
		own := strings.HasPrefix(name, "wamp_") && !strings.HasSuffix(name, "_bucket")
		if own && !slices.Contains(leftOut, name) && !strings.Contains(asked.String(), name) {
			t.Errorf("neither an alert nor the dashboard asks for %s", name)
		}
	}
}

func read(t *testing.T, path string, out any) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(data, out); err != nil {
		t.Fatal(err)
	}
}
