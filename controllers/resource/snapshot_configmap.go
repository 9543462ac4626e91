package resource

import (
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// SnapshotFile is the ConfigMap key of the snapshot's first part, and CredentialsFile is the Secret key of the credentials.
// Both are also file names in the pod, in the same directory.
const (
	SnapshotFile    = "snapshot.yaml"
	CredentialsFile = "credentials.yaml"
)

// SnapshotConfigMap returns the ConfigMap for one part of the snapshot. Parts are numbered from 0, and hash is the hash of
// content. A part that is no longer needed has empty content.
func SnapshotConfigMap(cluster *v1alpha1.WampCluster, part int, content []byte, hash string) *corev1ac.ConfigMapApplyConfiguration {
	out := corev1ac.ConfigMap(SnapshotName(cluster.Name, part), cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster))
	if len(content) > 0 {
		out.WithAnnotations(map[string]string{AnnotationSnapshot: hash}).
			WithData(map[string]string{v1alpha1.SnapshotFileName(part): string(content)})
	}
	return out
}
