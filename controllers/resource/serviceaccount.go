package resource

import (
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ServiceAccount returns the ServiceAccount of the router pods. Routers never call the API server, so no token is mounted
// and no role is bound.
func ServiceAccount(cluster *v1alpha1.WampCluster) *corev1ac.ServiceAccountApplyConfiguration {
	return corev1ac.ServiceAccount(ServiceAccountName(cluster.Name), cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithAutomountServiceAccountToken(false)
}
