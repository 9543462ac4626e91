package placement

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// move holds the inputs for predicting where the scheduler would put a router after its pod is evicted.
type move struct {
	pod *corev1.Pod
	// others are the router pods that are not evicted.
	others []*corev1.Pod
	nodes  map[string]*corev1.Node
	// maxRoutersPerDomain is the most routers that a node or zone may have.
	maxRoutersPerDomain int
}

// targets returns the nodes on which m.pod would improve the spread over nodes or zones, as level specifies, and which the
// scheduler would prefer to all other nodes. It does not check their free capacity.
func (m move) targets(level Level) (targets []*corev1.Node) {
	selected := selectedBy(m.pod)
	allowed := m.spreadConstraintFilter()
	var rivals []*corev1.Node
	for _, name := range slices.Sorted(maps.Keys(m.nodes)) {
		switch node := m.nodes[name]; {
		case !selected(node) || !isSchedulable(node) || !allowed(node):
		case m.improves(level, node):
			targets = append(targets, node)
		default:
			rivals = append(rivals, node)
		}
	}
	// The scheduler weighs PreferNoSchedule taints more than topology spread, and preferred node affinity as much as
	// topology spread. So drop each target that scores worse on taints or affinity than some node that would not improve the
	// spread.
	fewestTaints, highestAffinity := math.MaxInt, int64(0)
	affinity := m.affinityScore()
	for _, rival := range rivals {
		fewestTaints = min(fewestTaints, m.softTaints(rival))
		highestAffinity = max(highestAffinity, affinity(rival))
	}
	targets = slices.DeleteFunc(targets, func(node *corev1.Node) bool {
		return m.softTaints(node) > fewestTaints || affinity(node) < highestAffinity
	})
	slices.SortStableFunc(targets, func(a, b *corev1.Node) int { return cmp.Compare(m.onNode(a), m.onNode(b)) })
	return targets
}

// improves reports whether moving m.pod to node would improve the spread at level (nodes or zones) without worsening it at
// the other level.
func (m move) improves(level Level, node *corev1.Node) bool {
	if m.onNode(node) >= m.maxRoutersPerDomain {
		return false
	}
	zone, hasZone := node.Labels[corev1.LabelTopologyZone]
	inZone := m.byLabel(corev1.LabelTopologyZone)
	if level == LevelZone {
		return hasZone && inZone[zone] < m.maxRoutersPerDomain
	}
	return !hasZone || inZone[zone] < m.maxRoutersPerDomain || inZone[zone] <= inZone[m.nodes[m.pod.Spec.NodeName].Labels[corev1.LabelTopologyZone]]
}

// onNode returns the number of routers on node, not counting the pod to be evicted.
func (m move) onNode(node *corev1.Node) (routers int) {
	for _, other := range m.others {
		if other.Spec.NodeName == node.Name {
			routers++
		}
	}
	return routers
}

// byLabel maps each value of the node label key to the number of routers on such nodes, not counting the pod to be evicted.
func (m move) byLabel(key string) map[string]int {
	routers := map[string]int{}
	for _, other := range m.others {
		node := m.nodes[other.Spec.NodeName]
		if node != nil {
			routers[node.Labels[key]]++
		}
	}
	return routers
}

// spreadConstraintFilter returns a function that reports whether the pod's topology spread constraints with DoNotSchedule allow a node.
// Tainted nodes are included in the skew, as with the default nodeTaintsPolicy.
func (m move) spreadConstraintFilter() func(*corev1.Node) bool {
	affinity := nodeaffinity.GetRequiredNodeAffinity(m.pod)
	var filters []func(*corev1.Node) bool
	for _, constraint := range m.pod.Spec.TopologySpreadConstraints {
		if constraint.WhenUnsatisfiable != corev1.DoNotSchedule {
			continue
		}
		routers := m.byLabel(constraint.TopologyKey)
		ignoresAffinity := ptr.Deref(constraint.NodeAffinityPolicy, "") == corev1.NodeInclusionPolicyIgnore
		domains := map[string]bool{}
		fewest := math.MaxInt
		for _, node := range m.nodes {
			domain, labeled := node.Labels[constraint.TopologyKey]
			matches, _ := affinity.Match(node)
			if labeled && (matches || ignoresAffinity) {
				domains[domain] = true
				fewest = min(fewest, routers[domain])
			}
		}
		if len(domains) < int(ptr.Deref(constraint.MinDomains, 1)) {
			fewest = 0
		}
		filters = append(filters, func(node *corev1.Node) bool {
			domain, labeled := node.Labels[constraint.TopologyKey]
			return labeled && routers[domain]+1-fewest <= int(constraint.MaxSkew)
		})
	}
	return func(node *corev1.Node) bool {
		return !slices.ContainsFunc(filters, func(allows func(*corev1.Node) bool) bool { return !allows(node) })
	}
}

// softTaints returns the number of taints with the effect PreferNoSchedule that the pod does not tolerate.
func (m move) softTaints(node *corev1.Node) (taints int) {
	for i := range node.Spec.Taints {
		taint := &node.Spec.Taints[i]
		if taint.Effect == corev1.TaintEffectPreferNoSchedule && !scheduling.TolerationsTolerateTaint(logr.Discard(), m.pod.Spec.Tolerations, taint, true) {
			taints++
		}
	}
	return taints
}

// affinityScore returns a function that sums the weights of the pod's preferred node affinity for a node.
func (m move) affinityScore() func(*corev1.Node) int64 {
	var terms []corev1.PreferredSchedulingTerm
	if affinity := m.pod.Spec.Affinity; affinity != nil && affinity.NodeAffinity != nil {
		terms = affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	}
	preferred, err := nodeaffinity.NewPreferredSchedulingTerms(terms)
	if err != nil {
		return func(*corev1.Node) int64 { return 0 }
	}
	return preferred.Score
}

// dependsOnOtherPods reports whether pod has a required affinity, anti-affinity or spread constraint that cannot be
// evaluated without listing the pods of a whole zone or cluster.
func dependsOnOtherPods(pod *corev1.Pod) bool {
	countsOthers := func(constraint corev1.TopologySpreadConstraint) bool {
		selector := constraint.LabelSelector
		onlyRouters := selector == nil || selector.MatchLabels[resource.LabelCluster] != ""
		return constraint.WhenUnsatisfiable == corev1.DoNotSchedule && !onlyRouters
	}
	beyondNode := func(term corev1.PodAffinityTerm) bool { return term.TopologyKey != corev1.LabelHostname }
	affinity := pod.Spec.Affinity
	requiresAffinity := affinity != nil && affinity.PodAffinity != nil && len(affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	return requiresAffinity || slices.ContainsFunc(requiredAntiAffinity(pod), beyondNode) ||
		slices.ContainsFunc(pod.Spec.TopologySpreadConstraints, countsOthers)
}

func requiredAntiAffinity(pod *corev1.Pod) []corev1.PodAffinityTerm {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.PodAntiAffinity == nil {
		return nil
	}
	return pod.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
}
