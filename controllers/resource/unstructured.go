package resource

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// newUnstructured returns an object of a third-party kind, with the WampCluster's labels and owner reference. The operator
// writes only a few fields of such objects, which does not justify importing the modules with their Go types.
func newUnstructured(kind schema.GroupVersionKind, cluster *v1alpha1.WampCluster, name string, spec map[string]any) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	object.SetGroupVersionKind(kind)
	object.SetNamespace(cluster.Namespace)
	object.SetName(name)
	object.SetLabels(objectLabels(cluster, nil))
	annotations := objectAnnotations(cluster)
	if len(annotations) > 0 {
		object.SetAnnotations(annotations)
	}
	owner := ownerReference(cluster)
	_ = unstructured.SetNestedSlice(object.Object, []any{map[string]any{
		"apiVersion":         *owner.APIVersion,
		"kind":               *owner.Kind,
		"name":               *owner.Name,
		"uid":                string(*owner.UID),
		"controller":         *owner.Controller,
		"blockOwnerDeletion": *owner.BlockOwnerDeletion,
	}}, "metadata", "ownerReferences") // cannot fail, because metadata is a map
	return object
}

// toAnyMap converts a string map to the map type that unstructured objects require.
func toAnyMap(in map[string]string) map[string]any {
	out := make(map[string]any, len(in))
	for key, value := range in {
		out[key] = value
	}
	return out
}
