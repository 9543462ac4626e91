package placement

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// Level is a kind of failure domain.
type Level string

// The levels, from small to large.
const (
	LevelNode Level = "node"
	LevelZone Level = "zone"
)

// Risk is a node or zone whose loss would take the majority.
type Risk struct {
	Level Level
	// Domain is the name of the node or zone, and Routers are the names of its pods.
	Domain  string
	Routers []string
	// Move is the pod to replace. It is nil if that would not help, and Obstacle then states the remedy.
	Move     *corev1.Pod
	Obstacle string
}

// String describes the risk in a sentence.
func (r *Risk) String() string {
	return fmt.Sprintf("The loss of %s %s would take the majority of the routers: it has %s.", r.Level, r.Domain, strings.Join(r.Routers, ", "))
}

// Tolerated returns how many routers can be lost while more than half of them remain.
func Tolerated(replicas int) int { return (replicas - 1) / 2 }

// Assess returns the risk of a cluster of at least three replicas, or nil. routers are its pods that have a node, in
// the order of their ordinals. nodes are all nodes by name, or nil if they cannot be read.
func Assess(replicas int, routers []*corev1.Pod, nodes map[string]*corev1.Node) *Risk {
	for _, level := range []Level{LevelNode, LevelZone} {
		risk := topology{level: level, nodes: nodes}.assess(replicas, routers)
		if risk != nil {
			return risk
		}
	}
	return nil
}

// topology divides nodes into the domains of one level.
type topology struct {
	level Level
	nodes map[string]*corev1.Node
}

// domainOf returns the domain of a node, or "" if it has none.
func (t topology) domainOf(name string) string {
	if t.level == LevelNode {
		return name
	}
	node := t.nodes[name]
	if node == nil {
		return ""
	}
	return node.Labels[corev1.LabelTopologyZone]
}

// domains returns the domains that have a node for which accepts is true.
func (t topology) domains(accepts func(*corev1.Node) bool) map[string]bool {
	found := map[string]bool{}
	for name, node := range t.nodes {
		if t.domainOf(name) != "" && accepts(node) {
			found[t.domainOf(name)] = true
		}
	}
	return found
}

func (t topology) assess(replicas int, routers []*corev1.Pod) *Risk {
	occupied := map[string][]*corev1.Pod{}
	for _, pod := range routers {
		domain := t.domainOf(pod.Spec.NodeName)
		if domain != "" {
			occupied[domain] = append(occupied[domain], pod)
		}
	}
	risk := &Risk{Level: t.level}
	for _, domain := range slices.Sorted(maps.Keys(occupied)) {
		if len(occupied[domain]) > len(occupied[risk.Domain]) {
			risk.Domain = domain
		}
	}
	crowded := occupied[risk.Domain]
	if len(crowded) <= Tolerated(replicas) {
		return nil
	}
	last := crowded[len(crowded)-1]
	// Whoever has one zone, or has confined the routers to one, knows what its loss means.
	if t.level == LevelZone && len(t.domains(selectedBy(last))) < 2 {
		return nil
	}
	for _, pod := range crowded {
		risk.Routers = append(risk.Routers, pod.Name)
	}
	risk.Obstacle = t.obstacle(replicas, last, slices.Collect(maps.Keys(occupied)))
	if risk.Obstacle == "" {
		risk.Move = last
	}
	return risk
}

// obstacle returns the remedy if replacing a pod cannot end the risk, or "".
func (t topology) obstacle(replicas int, pod *corev1.Pod, occupied []string) string {
	if t.nodes == nil {
		return "The operator may not list nodes, so it moves no router: apply the ClusterRole of this release."
	}
	selected := selectedBy(pod)
	fits := func(node *corev1.Node) bool { return selected(node) && isOpen(node) }
	usable := t.domains(fits)
	for _, domain := range occupied {
		usable[domain] = true
	}
	needed := (replicas + Tolerated(replicas) - 1) / Tolerated(replicas)
	own := t.nodes[pod.Spec.NodeName]
	switch {
	case len(usable) < needed:
		return fmt.Sprintf("%d routers need %d %ss that accept their pods, and there are fewer: add or uncordon a node.", replicas, needed, t.level)
	case own == nil || !fits(own):
		// If the other nodes turned out to be full, the new pod could not return, and would stay pending.
		return fmt.Sprintf("Node %s accepts no new pod, so the operator moves no router away from it: drain or uncordon it.", pod.Spec.NodeName)
	case spreadsBy(pod, corev1.LabelTopologyZone), t.level == LevelNode && spreadsBy(pod, corev1.LabelHostname):
		return ""
	case t.level == LevelNode:
		return "Add a constraint for " + corev1.LabelHostname + " to spec.pod.topologySpreadConstraints."
	}
	return "Add a constraint for " + corev1.LabelTopologyZone + " to spec.pod.topologySpreadConstraints."
}

// selectedBy returns a function that reports whether a pod's node selector and affinity allow a node, and whether the
// pod tolerates its taints.
func selectedBy(pod *corev1.Pod) func(*corev1.Node) bool {
	affinity := nodeaffinity.GetRequiredNodeAffinity(pod)
	repels := func(taint *corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	return func(node *corev1.Node) bool {
		matches, err := affinity.Match(node)
		_, repelled := scheduling.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, pod.Spec.Tolerations, repels, true)
		return err == nil && matches && !repelled
	}
}

// isOpen reports whether a node is ready, and neither cordoned nor being deleted.
func isOpen(node *corev1.Node) bool {
	ready := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
	return ready && !node.Spec.Unschedulable && node.DeletionTimestamp == nil
}

// spreadsBy reports whether the scheduler has a reason to keep a pod apart from others by a topology key.
func spreadsBy(pod *corev1.Pod, key string) bool {
	var keys []string
	for _, constraint := range pod.Spec.TopologySpreadConstraints {
		keys = append(keys, constraint.TopologyKey)
	}
	if pod.Spec.Affinity != nil && pod.Spec.Affinity.PodAntiAffinity != nil {
		for _, term := range pod.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution {
			keys = append(keys, term.PodAffinityTerm.TopologyKey)
		}
	}
	return slices.Contains(keys, key)
}
