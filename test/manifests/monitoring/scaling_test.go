package monitoring

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The Prometheus Adapter query in examples/guides/autoscaling/README.md sums one procedure's running, waiting and unmet calls over all routers.
func TestScalingQuery(t *testing.T) {
	page, err := os.ReadFile("../../../examples/guides/autoscaling/README.md")
	if err != nil {
		t.Fatal(err)
	}
	query := regexp.MustCompile(`(?m)^  metricsQuery: (.*)$`).FindSubmatch(page)
	if query == nil {
		t.Fatal("examples/guides/autoscaling/README.md has no metricsQuery")
	}
	known := exposed(t)
	var series strings.Builder
	series.WriteString("load 1m\n")
	for name, values := range map[string][2]string{"in_flight": {"3", "4"}, "waiting": {"5", "0"}, "unmet": {"0", "8"}} {
		metric := "wamp_router_procedure_calls_" + name
		if _, there := known[metric]; !there {
			t.Errorf("routers have no metric %s", metric)
		}
		for i, pod := range []string{"shop-0", "shop-1"} {
			series.WriteString(metric + `{namespace="wamp",pod="` + pod + `",realm="shop",procedure="com.shop.resize",match="exact"} ` + values[i] + "x60\n")
			series.WriteString(metric + `{namespace="wamp",pod="` + pod + `",realm="shop",procedure="com.shop.other",match="exact"} 100x60` + "\n")
		}
	}
	expression := strings.Replace(string(query[1]), "<<.LabelMatchers>>", `namespace="wamp",procedure="com.shop.resize",realm="shop"`, 1)
	if !fires(t, series.String(), expression+" == 20", 0) {
		t.Errorf("%s is not 20, the sum of\n%s", expression, series.String())
	}
}
