package config

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
)

const clusterRefPath = "spec.clusterRef"

// omitsClusterRef reports whether a resource has no clusterRef. It then belongs to the only WampCluster among the documents.
func (d *document) omitsClusterRef() bool {
	return valueOf(d.Node, clusterRefPath).ShortTag() == nullTag
}

// allowOmittedClusterRef returns the violations of a resource without the one that demands an omitted clusterRef.
func (d *document) allowOmittedClusterRef(violations []schemas.Violation) []schemas.Violation {
	return slices.DeleteFunc(violations, func(v schemas.Violation) bool {
		return strings.HasPrefix(v.Path, clusterRefPath) && d.omitsClusterRef()
	})
}

// clusterRefOf returns the clusterRef and the namespace of a resource. The reference is nil for a WampCluster.
func clusterRefOf(object any) (ref *v1alpha1.ClusterReference, namespace string) {
	switch o := object.(type) {
	case *v1alpha1.WampRealm:
		return &o.Spec.ClusterRef, o.Namespace
	case *v1alpha1.WampProcedure:
		return &o.Spec.ClusterRef, o.Namespace
	case *v1alpha1.WampService:
		return &o.Spec.ClusterRef, o.Namespace
	}
	return nil, ""
}

// completeClusterRefs points each omitted clusterRef at the WampCluster, if there is one, because a realm in another namespace
// than its cluster is trusted less. It adds one note for all of them.
func (p *parser) completeClusterRefs() {
	isNoted := false
	for _, from := range p.userDocuments {
		ref, namespace := clusterRefOf(from.object)
		if ref == nil || ref.Name != "" {
			continue
		}
		if !isNoted {
			p.docs.note(from.doc, clusterRefPath, "only Kubernetes requires this field: add it to each resource that you apply there")
			isNoted = true
		}
		cluster := p.docs.Cluster
		if cluster == nil {
			return
		}
		ref.Name = cluster.Name
		if namespacesDiffer(namespace, cluster.Namespace) {
			ref.Namespace = cluster.Namespace
		}
	}
}

// adviseOnCluster calls warn for each mismatch between object and the loaded WampCluster that would leave the object not
// Ready in Kubernetes, such as a wrong clusterRef. A router serves the object regardless.
func (d *Documents) adviseOnCluster(object any, warn func(field, format string, args ...any)) {
	ref, namespace := clusterRefOf(object)
	if ref == nil || ref.Name == "" {
		return
	}
	cluster := d.Cluster
	if cluster == nil {
		i := slices.IndexFunc(d.Realms, func(realm *v1alpha1.WampRealm) bool { return realm.Spec.ClusterRef.Name != "" })
		if i >= 0 && ref.Name != d.Realms[i].Spec.ClusterRef.Name {
			first := d.Realms[i]
			warn(clusterRefPath, "%s is not %s, the WampCluster of WampRealm %s", ref.Name, first.Spec.ClusterRef.Name, first.Name)
		}
		return
	}
	from := cluster.Spec.AllowedNamespaces.From
	switch key := ref.Key(namespace); {
	case key.Name != cluster.Name:
		warn(clusterRefPath, "there is no WampCluster %s among the documents; did you mean %s?", key.Name, cluster.Name)
	case namespacesDiffer(key.Namespace, cluster.Namespace):
		warn(clusterRefPath, "the WampCluster %s is in the namespace %s, not in %s: set clusterRef.namespace", cluster.Name, cluster.Namespace, key.Namespace)
	case namespacesDiffer(namespace, cluster.Namespace) && (from == "" || from == v1alpha1.NamespacesFromSame):
		warn("metadata.namespace", "the WampCluster %s does not allow the namespace %s: set its spec.allowedNamespaces", cluster.Name, namespace)
	}
}

// namespacesDiffer reports whether two manifests are in different namespaces. An empty namespace matches any other, because
// kubectl can apply such a manifest to any namespace.
func namespacesDiffer(a, b string) bool { return a != "" && b != "" && a != b }
