package placement

import (
	corev1 "k8s.io/api/core/v1"
	appsv1ac "k8s.io/client-go/applyconfigurations/apps/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// SpreadOverZones makes the pods of a StatefulSet prefer different zones, unless the WampCluster has its own rules for
// spreading them.
//
// It uses pod anti-affinity, because a topology spread constraint for zones gives every node without a zone label the score
// 0, so pods would not be spread over such nodes. The additional term for hostnames keeps two routers from sharing the only
// node of a small zone.
func SpreadOverZones(set *appsv1ac.StatefulSetApplyConfiguration, shape v1alpha1.PodShape) {
	if shape.TopologySpreadConstraints != nil || shape.Affinity != nil && shape.Affinity.PodAntiAffinity != nil {
		return
	}
	apart := corev1ac.PodAntiAffinity()
	for _, key := range []string{corev1.LabelTopologyZone, corev1.LabelHostname} {
		routers := metav1ac.LabelSelector().WithMatchLabels(set.Spec.Selector.MatchLabels)
		apart.WithPreferredDuringSchedulingIgnoredDuringExecution(corev1ac.WeightedPodAffinityTerm().
			WithWeight(100).
			WithPodAffinityTerm(corev1ac.PodAffinityTerm().WithTopologyKey(key).WithLabelSelector(routers)))
	}
	pod := set.Spec.Template.Spec
	if pod.Affinity == nil {
		pod.Affinity = corev1ac.Affinity()
	}
	pod.Affinity.WithPodAntiAffinity(apart)
}
