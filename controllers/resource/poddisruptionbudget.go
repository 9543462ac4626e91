package resource

import (
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	policyv1ac "k8s.io/client-go/applyconfigurations/policy/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PodDisruptionBudget returns a budget that allows maxUnavailable routers to be unavailable. An unready router can always be
// evicted.
//
// Every release writes the field maxUnavailable, so after an upgrade or a rollback the operator overwrites the stored value. The
// API server would refuse it beside a stored minAvailable.
func PodDisruptionBudget(cluster *v1alpha1.WampCluster, maxUnavailable int32) *policyv1ac.PodDisruptionBudgetApplyConfiguration {
	return policyv1ac.PodDisruptionBudget(PodDisruptionBudgetName(cluster.Name), cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(policyv1ac.PodDisruptionBudgetSpec().
			WithMaxUnavailable(intstr.FromInt32(maxUnavailable)).
			WithUnhealthyPodEvictionPolicy(policyv1.AlwaysAllow).
			WithSelector(metav1ac.LabelSelector().WithMatchLabels(Selector(cluster.Name))))
}
