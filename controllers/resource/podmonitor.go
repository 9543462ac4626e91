package resource

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PodMonitorKind is the GroupVersionKind of the Prometheus Operator's PodMonitor.
var PodMonitorKind = schema.GroupVersionKind{Group: "monitoring.coreos.com", Version: "v1", Kind: "PodMonitor"}

// LabelMetricsCluster is the Prometheus label with the name of the WampCluster. It is not called "cluster", because many
// installations use that label for the Kubernetes cluster.
const LabelMetricsCluster = "wamp_cluster"

// WantsPodMonitor reports whether the operator should create a PodMonitor for cluster, provided that the CRD is installed.
func WantsPodMonitor(cluster *v1alpha1.WampCluster) bool {
	return cluster.Spec.Monitoring.PodMonitor != v1alpha1.PodMonitorNone
}

// PodMonitor returns a PodMonitor that scrapes /metrics on the admin port of every router. That path requires no token.
func PodMonitor(cluster *v1alpha1.WampCluster) *unstructured.Unstructured {
	endpoint := map[string]any{
		"port": PortNameAdmin,
		"path": "/metrics",
		"relabelings": []any{map[string]any{
			"sourceLabels": []any{"__meta_kubernetes_pod_label_wamp_operator_io_cluster"},
			"targetLabel":  LabelMetricsCluster,
		}},
	}
	if interval := cluster.Spec.Monitoring.Interval; interval != nil {
		endpoint["interval"] = prometheusDuration(interval.Duration)
	}
	object := newUnstructured(PodMonitorKind, cluster, PodMonitorName(cluster.Name), map[string]any{
		"selector":            map[string]any{"matchLabels": toAnyMap(Selector(cluster.Name))},
		"podMetricsEndpoints": []any{endpoint},
	})
	object.SetLabels(objectLabels(cluster, cluster.Spec.Monitoring.Labels))
	return object
}

// prometheusDuration formats d in whole seconds or milliseconds, because Prometheus does not accept fractions.
func prometheusDuration(d time.Duration) string {
	if d%time.Second != 0 {
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	return fmt.Sprintf("%ds", int64(d.Seconds()))
}
