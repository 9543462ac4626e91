package envtest

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The operator exports metrics for each WampCluster: routers by state, whether they report, the snapshot, and the number of
// ready procedures. There is no series per procedure. The metrics are removed when the WampCluster is deleted.
func TestMetricsOfClusters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	fx.create(cluster, fx.cluster("other", 1), fx.realm("realm1", "realm1", "demo"))
	for _, name := range []string{"add", "sub", "mul"} {
		fx.create(fx.procedure(name, "com.example."+name, "demo", v1alpha1.InvokeFirst))
	}
	fx.startPods("demo", 3)
	fx.Eventually(func() metav1.Condition {
		fx.deliverSnapshot("demo", 3)
		return fx.condition(cluster, v1alpha1.ConditionProgrammed)()
	}).Should(be(metav1.ConditionTrue, "Programmed"))

	fx.Eventually(fx.clusterMetrics("demo")).Should(And(
		HaveKeyWithValue("wamp_operator_cluster_routers wanted", 3.0),
		HaveKeyWithValue("wamp_operator_cluster_routers created", 3.0),
		HaveKeyWithValue("wamp_operator_cluster_routers ready", 3.0),
		HaveKeyWithValue("wamp_operator_cluster_routers programmed", 3.0),
		HaveKeyWithValue("wamp_operator_cluster_condition Programmed", 1.0),
		HaveKeyWithValue("wamp_operator_cluster_condition Stalled", 0.0),
		HaveKeyWithValue("wamp_operator_router_streams open", 3.0),
		HaveKeyWithValue("wamp_operator_router_streams broken", 0.0),
		HaveKeyWithValue("wamp_operator_realms True", 1.0),
		HaveKeyWithValue("wamp_operator_procedures True", 0.0),
		HaveKeyWithValue("wamp_operator_procedures False", 3.0), // the three procedures are not ready, because they have no callee
		HaveKeyWithValue("wamp_operator_snapshot_parts", 1.0),
		HaveKeyWithValue("wamp_operator_snapshot_bytes", BeNumerically(">", 100)),
		HaveKeyWithValue("wamp_operator_snapshot_publish_total", BeNumerically(">=", 1)),
	))
	series := len(fx.clusterMetrics("demo")())
	fx.create(fx.procedure("div", "com.example.div", "demo", v1alpha1.InvokeFirst))
	fx.Eventually(fx.clusterMetrics("demo")).Should(HaveKeyWithValue("wamp_operator_procedures False", 4.0))
	fx.Expect(fx.clusterMetrics("demo")()).To(HaveLen(series), "another procedure must not add a series")

	fx.routers.of("demo-1").setSilent(true)
	fx.Eventually(fx.clusterMetrics("demo")).Should(HaveKeyWithValue("wamp_operator_router_streams broken", 1.0))

	fx.Expect(admin.Delete(fx.ctx, cluster)).To(Succeed())
	fx.Eventually(fx.clusterMetrics("demo")).Should(BeEmpty(), "the series of a deleted cluster must be removed")
	fx.Expect(fx.clusterMetrics("other")()).To(HaveLen(series), "the series of other clusters must remain")
}

// clusterMetrics polls the metrics of a WampCluster. Each key is a metric's name, followed by the value of its additional label.
func (fx *fixture) clusterMetrics(cluster string) func() map[string]float64 {
	return func() map[string]float64 {
		families, err := fx.metrics.Gather()
		fx.Expect(err).NotTo(HaveOccurred())
		out := map[string]float64{}
		for _, family := range families {
			for _, m := range family.Metric {
				labels, more := map[string]string{}, ""
				for _, l := range m.Label {
					labels[l.GetName()] = l.GetValue()
					if l.GetName() != "namespace" && l.GetName() != resource.LabelMetricsCluster {
						more = l.GetValue()
					}
				}
				if labels["namespace"] == fx.namespace && labels[resource.LabelMetricsCluster] == cluster {
					out[strings.TrimSpace(family.GetName()+" "+more)] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
				}
			}
		}
		return out
	}
}
