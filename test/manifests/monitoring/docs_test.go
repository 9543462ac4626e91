package monitoring

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	operator "github.com/wamp-operator/wamp-operator/controllers/metrics"
	"github.com/wamp-operator/wamp-operator/router"
)

var update = flag.Bool("update", false, "rewrite docs/metrics.md")

// helpOf extracts the name, help text and labels from the string form of a prometheus.Desc, which has no accessors for them.
var helpOf = regexp.MustCompile(`fqName: "([^"]+)", help: "((?:[^"\\]|\\.)*)".*variableLabels: \{([^}]*)\}`)

// docs/metrics.md lists every metric and every alert, with their own texts. To rewrite it:
// go test ./... -run TestDocs -update
func TestDocsListMetricsAndAlerts(t *testing.T) {
	want := page(t)
	const path = "../../../docs/metrics.md"
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != want {
		t.Error("docs/metrics.md is not what the routers and the alerts say: cd test/manifests/monitoring && go test ./... -run TestDocs -update")
	}
}

func page(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(`<!-- Written by test/manifests/monitoring from the descriptions of the metrics and the chart's alerts: change those. -->
# Metrics and alerts

[monitoring.md](monitoring.md) describes how to collect them.

## Metrics of a router

| metric | labels | meaning |
|---|---|---|
`)
	b.WriteString(rows(t, router.DescribeMetrics))
	b.WriteString(`
Routers also have the metrics of the Go runtime and of the process (` + "`go_…`, `process_…`" + `).

## Metrics of the operator

| metric | labels | meaning |
|---|---|---|
`)
	b.WriteString(rows(t, describeOperator))
	b.WriteString(`
## Alerts

The chart creates them with ` + "`metrics.prometheusRule.enabled`" + `, kustomize with ` + "`config/prometheus`" + `.
Each alert carries a description and a runbook, which [alerts.yaml](../charts/wamp-operator/files/alerts.yaml) also has.
Prometheus fills in the words in capitals.

| alert | severity | after | summary |
|---|---|---|---|
`)
	var file rules
	read(t, "../../../charts/wamp-operator/files/alerts.yaml", &file)
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", rule.Alert, rule.Labels["severity"], rule.For, cell(filled(rule.Annotations["summary"])))
		}
	}
	return b.String()
}

// describeOperator sends the descriptions of the operator's own metrics.
func describeOperator(descriptions chan<- *prometheus.Desc) {
	new(operator.Collector).Describe(descriptions)
	operator.Build{}.Describe(descriptions)
	operator.Readiness{}.Describe(descriptions)
}

// rows returns a Markdown table row for each wamp_ metric that describe sends.
func rows(t *testing.T, describe func(chan<- *prometheus.Desc)) string {
	t.Helper()
	descriptions := make(chan *prometheus.Desc)
	go func() { describe(descriptions); close(descriptions) }()
	var lines []string
	for d := range descriptions {
		m := helpOf.FindStringSubmatch(d.String())
		if m == nil {
			t.Fatalf("cannot parse the metric description %s", d)
		}
		if !strings.HasPrefix(m[1], "wamp_") {
			// Skip the standard Go runtime and process metrics.
			continue
		}
		var names []string
		for name := range strings.SplitSeq(m[3], ",") {
			if name = strings.TrimSpace(strings.TrimPrefix(name, "c(")); name != "" {
				names = append(names, "`"+name+"`")
			}
		}
		lines = append(lines, fmt.Sprintf("| `%s` | %s | %s |\n", m[1], strings.Join(names, ", "), cell(strings.ReplaceAll(m[2], `\"`, `"`))))
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "")
}

var template = regexp.MustCompile(`\{\{ \$(?:labels\.)?(\w+)[^}]* \}\}`)

// filled returns an alert's text with each template placeholder replaced by its name in capitals. Adjacent placeholders are joined with
// "or", because only one of their labels is set.
func filled(text string) string {
	text = strings.ReplaceAll(text, "}}{{", "}} or {{")
	return template.ReplaceAllStringFunc(text, func(t string) string {
		return strings.ToUpper(template.FindStringSubmatch(t)[1])
	})
}

// cell escapes text for a cell of a Markdown table.
func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(text)
}
