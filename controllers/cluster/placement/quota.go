package placement

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	podresources "k8s.io/component-helpers/resource"
)

// +kubebuilder:rbac:groups="",resources=resourcequotas,verbs=list

// quotaUsage returns the amounts that a pod is charged in a ResourceQuota, under the resource names that quotas use.
func quotaUsage(pod *corev1.Pod) corev1.ResourceList {
	usage := requests(pod)
	for name, amount := range requests(pod) {
		usage["requests."+name] = amount
	}
	for name, amount := range podresources.PodLimits(pod, podresources.PodResourcesOptions{}) {
		usage["limits."+name] = amount
	}
	usage["count/pods"] = usage[corev1.ResourcePods]
	return usage
}

// exceededResource returns a resource whose limit in quota would be exceeded, or "" if there is none. It subtracts the
// amounts in freed from the quota's usage, and adds those in needed.
func exceededResource(quota *corev1.ResourceQuota, needed, freed corev1.ResourceList) corev1.ResourceName {
	for _, name := range slices.Sorted(maps.Keys(quota.Spec.Hard)) {
		amount := needed[name]
		used := quota.Status.Used[name].DeepCopy()
		used.Sub(freed[name])
		used.Add(amount)
		if !amount.IsZero() && used.Cmp(quota.Spec.Hard[name]) > 0 {
			return name
		}
	}
	return ""
}

// quotaRequiredResources lists the resources that every container must specify if a ResourceQuota limits them.
var quotaRequiredResources = []corev1.ResourceName{
	corev1.ResourceCPU, corev1.ResourceRequestsCPU, corev1.ResourceLimitsCPU,
	corev1.ResourceMemory, corev1.ResourceRequestsMemory, corev1.ResourceLimitsMemory,
}

// unspecifiedResource returns a CPU or memory resource that quota limits and a container of pod does not specify, or "" if
// there is none.
func unspecifiedResource(quota *corev1.ResourceQuota, pod *corev1.Pod) corev1.ResourceName {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		stated := quotaUsage(&corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{c}}})
		for _, name := range quotaRequiredResources {
			_, counted := quota.Spec.Hard[name]
			_, has := stated[name]
			if counted && !has {
				return name
			}
		}
	}
	return ""
}

// inScope reports whether a pod matches all scopes of a quota.
func inScope(quota *corev1.ResourceQuota, pod *corev1.Pod) bool {
	var scopes []corev1.ScopedResourceSelectorRequirement
	for _, scope := range quota.Spec.Scopes {
		scopes = append(scopes, corev1.ScopedResourceSelectorRequirement{ScopeName: scope, Operator: corev1.ScopeSelectorOpExists})
	}
	if quota.Spec.ScopeSelector != nil {
		scopes = append(scopes, quota.Spec.ScopeSelector.MatchExpressions...)
	}
	return !slices.ContainsFunc(scopes, func(scope corev1.ScopedResourceSelectorRequirement) bool { return !matchesScope(scope, pod) })
}

func matchesScope(scope corev1.ScopedResourceSelectorRequirement, pod *corev1.Pod) bool {
	switch scope.ScopeName {
	case corev1.ResourceQuotaScopeTerminating:
		return pod.Spec.ActiveDeadlineSeconds != nil
	case corev1.ResourceQuotaScopeNotTerminating:
		return pod.Spec.ActiveDeadlineSeconds == nil
	case corev1.ResourceQuotaScopeBestEffort:
		return isBestEffort(pod)
	case corev1.ResourceQuotaScopeNotBestEffort:
		return !isBestEffort(pod)
	case corev1.ResourceQuotaScopePriorityClass:
		return matchesClass(scope, pod.Spec.PriorityClassName)
	case corev1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return slices.ContainsFunc(affinityTerms(pod), func(term corev1.PodAffinityTerm) bool {
			return len(term.Namespaces) > 0 || term.NamespaceSelector != nil
		})
	}
	return false
}

func isBestEffort(pod *corev1.Pod) bool {
	usage := quotaUsage(pod)
	return !slices.ContainsFunc(quotaRequiredResources, func(name corev1.ResourceName) bool { return !new(usage[name]).IsZero() })
}

func matchesClass(scope corev1.ScopedResourceSelectorRequirement, class string) bool {
	listed := class != "" && slices.Contains(scope.Values, class)
	switch scope.Operator {
	case corev1.ScopeSelectorOpIn:
		return listed
	case corev1.ScopeSelectorOpNotIn:
		return !listed
	case corev1.ScopeSelectorOpDoesNotExist:
		return class == ""
	}
	return class != ""
}

// affinityTerms returns all of a pod's affinity and anti-affinity terms for other pods, both required and preferred.
func affinityTerms(pod *corev1.Pod) []corev1.PodAffinityTerm {
	affinity := pod.Spec.Affinity
	if affinity == nil {
		return nil
	}
	terms := slices.Clone(requiredAntiAffinity(pod))
	var preferred []corev1.WeightedPodAffinityTerm
	if affinity.PodAffinity != nil {
		terms = append(terms, affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution...)
		preferred = append(preferred, affinity.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution...)
	}
	if affinity.PodAntiAffinity != nil {
		preferred = append(preferred, affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution...)
	}
	for _, weighted := range preferred {
		terms = append(terms, weighted.PodAffinityTerm)
	}
	return terms
}
