package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	readyDesc = prometheus.NewDesc("wamp_operator_ready",
		"1 when the operator has its permissions and has read all objects; else 0.", nil, nil)
	forbiddenNamespaceDesc = prometheus.NewDesc("wamp_operator_namespace_forbidden",
		"Watched namespaces in which the operator lacks its permissions, because its role or the namespace is gone; always 1.", []string{"namespace"}, nil)
)

// Readiness is the Prometheus collector for the operator's readiness and missing permissions. Every operator pod exports it,
// including standbys.
type Readiness struct {
	Ready func() bool
	// Lacking returns the namespaces in which the operator lacks its RBAC permissions.
	Lacking func() []string
}

// Describe implements prometheus.Collector.
func (r Readiness) Describe(out chan<- *prometheus.Desc) {
	out <- readyDesc
	out <- forbiddenNamespaceDesc
}

// Collect implements prometheus.Collector.
func (r Readiness) Collect(out chan<- prometheus.Metric) {
	ready := 0.0
	if r.Ready() {
		ready = 1
	}
	out <- prometheus.MustNewConstMetric(readyDesc, prometheus.GaugeValue, ready)
	for _, namespace := range r.Lacking() {
		if namespace != "" {
			out <- prometheus.MustNewConstMetric(forbiddenNamespaceDesc, prometheus.GaugeValue, 1, namespace)
		}
	}
}
