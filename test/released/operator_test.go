package released

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/metrics"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// operatorMetrics returns the metrics of an operator with one cluster, with their type and labels.
func operatorMetrics(t *testing.T) (all []string) {
	cluster := &v1alpha1.WampCluster{Namespace: "default", Name: "released"}
	published := snapshot.NewStore()
	published.Publish(client.ObjectKeyFromObject(cluster), &snapshot.Snapshot{})
	elected := make(chan struct{})
	close(elected)
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics.Build{Version: "VERSION"}, &metrics.Collector{
		Client:    fake.NewClientBuilder().WithScheme(controllers.NewScheme()).WithObjects(cluster).Build(),
		Snapshots: published, Watcher: routerstate.New(routerstate.Options{}), Events: &conditions.Recorder{},
		Namespaces: &ownership.Namespaces{}, Elected: elected,
	})
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]string{"COUNTER": "counter", "GAUGE": "gauge", "HISTOGRAM": "histogram"}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			var labels []string
			for _, label := range series.GetLabel() {
				labels = append(labels, label.GetName())
			}
			all = append(all, metric(family.GetName(), kinds[family.GetType().String()], labels))
		}
	}
	return all
}
