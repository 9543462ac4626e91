package resource

import (
	"fmt"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// annotationCommonMetadata holds a hash of spec.commonMetadata, unless that is empty. The hash reveals that an entry was
// removed from the spec, which an object's other labels and annotations cannot show.
const annotationCommonMetadata = "wamp-operator.io/common-metadata"

// labelExcludeFromBackup makes Velero skip an object.
const labelExcludeFromBackup = "velero.io/exclude-from-backup"

// serviceLabels returns the labels of a Service, which exclude it from Velero backups. Kubernetes copies them to the Service's
// Endpoints and EndpointSlices. Restored into another namespace, those would lead the copy's programs to the original's routers.
func serviceLabels(cluster *v1alpha1.WampCluster) map[string]string {
	return objectLabels(cluster, map[string]string{labelExcludeFromBackup: "true"})
}

// objectLabels returns the labels of an owned object. It merges spec.commonMetadata.labels, specific, and the operator's own
// labels, in increasing order of precedence.
func objectLabels(cluster *v1alpha1.WampCluster, specific map[string]string) map[string]string {
	labels := commonLabels(cluster)
	maps.Copy(labels, specific)
	maps.Copy(labels, Labels(cluster.Name))
	return labels
}

// commonLabels returns a copy of spec.commonMetadata.labels that is not nil.
func commonLabels(cluster *v1alpha1.WampCluster) map[string]string {
	labels := map[string]string{}
	if cluster.Spec.CommonMetadata != nil {
		maps.Copy(labels, cluster.Spec.CommonMetadata.Labels)
	}
	return labels
}

// objectAnnotations returns the annotations that every owned object has. The map is new and not nil.
func objectAnnotations(cluster *v1alpha1.WampCluster) map[string]string {
	annotations := map[string]string{}
	common := cluster.Spec.CommonMetadata
	if common != nil && len(common.Labels)+len(common.Annotations) > 0 {
		maps.Copy(annotations, common.Annotations)
		annotations[annotationCommonMetadata] = shortHash(fmt.Appendf(nil, "%q %q", common.Labels, common.Annotations))
	}
	return annotations
}

// HasCommonMetadata reports whether an owned object was written with the present spec.commonMetadata.
func HasCommonMetadata(object metav1.Object, cluster *v1alpha1.WampCluster) bool {
	return object.GetAnnotations()[annotationCommonMetadata] == objectAnnotations(cluster)[annotationCommonMetadata]
}
