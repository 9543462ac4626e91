package config

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// adviseOnCluster calls warn for each mismatch between object and the loaded WampCluster that would leave the object not
// Ready in Kubernetes, such as a wrong clusterRef. A router serves the object regardless.
func (d *Documents) adviseOnCluster(object any, warn func(field, format string, args ...any)) {
	var ref v1alpha1.ClusterReference
	var namespace string
	switch o := object.(type) {
	case *v1alpha1.WampRealm:
		ref = o.Spec.ClusterRef
		namespace = o.Namespace
	case *v1alpha1.WampProcedure:
		ref = o.Spec.ClusterRef
		namespace = o.Namespace
	case *v1alpha1.WampService:
		ref = o.Spec.ClusterRef
		namespace = o.Namespace
	default:
		return
	}
	cluster := d.Cluster
	if cluster == nil {
		if len(d.Realms) > 0 && ref.Name != d.Realms[0].Spec.ClusterRef.Name {
			first := d.Realms[0]
			warn("spec.clusterRef", "%s is not %s, the WampCluster of WampRealm %s", ref.Name, first.Spec.ClusterRef.Name, first.Name)
		}
		return
	}
	from := cluster.Spec.AllowedNamespaces.From
	switch key := ref.Key(namespace); {
	case key.Name != cluster.Name:
		warn("spec.clusterRef", "there is no WampCluster %s among the documents; did you mean %s?", key.Name, cluster.Name)
	case namespacesDiffer(key.Namespace, cluster.Namespace):
		warn("spec.clusterRef", "the WampCluster %s is in the namespace %s, not in %s: set clusterRef.namespace", cluster.Name, cluster.Namespace, key.Namespace)
	case namespacesDiffer(namespace, cluster.Namespace) && (from == "" || from == v1alpha1.NamespacesFromSame):
		warn("metadata.namespace", "the WampCluster %s does not allow the namespace %s: set its spec.allowedNamespaces", cluster.Name, namespace)
	}
}

// namespacesDiffer reports whether two manifests are in different namespaces. An empty namespace matches any other, because
// kubectl can apply such a manifest to any namespace.
func namespacesDiffer(a, b string) bool { return a != "" && b != "" && a != b }
