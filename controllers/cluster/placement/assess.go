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

// The kinds of failure domains, from small to large.
const (
	LevelNode Level = "node"
	LevelZone Level = "zone"
)

// Risk describes a node or zone with so many routers that the others would not be a majority without it.
type Risk struct {
	Level Level
	// Domain is the name of the node or zone, and Routers are the names of the router pods in it.
	Domain  string
	Routers []string
	// PodToEvict is the pod to evict so that it is scheduled elsewhere. It is nil if an eviction would not help. Obstacle then
	// tells the user what to do.
	PodToEvict *corev1.Pod
	Obstacle   string
	// Targets are the nodes on which the replacement for the evicted pod would spread the routers better. CheckCapacity
	// checks whether it fits on one of them.
	Targets []*corev1.Node
	// excess is how many more routers a node or zone has than the cluster can lose without losing its majority, summed over
	// all nodes and zones.
	excess int
}

// String describes the risk in a sentence.
func (r *Risk) String() string {
	return fmt.Sprintf("The loss of %s %s would take the majority of the routers: it has %s.", r.Level, r.Domain, strings.Join(r.Routers, ", "))
}

// ToleratedLosses returns how many routers can be lost while more than half of them remain.
func ToleratedLosses(replicas int) int { return (replicas - 1) / 2 }

// Assess returns a node or zone whose loss would leave the routers without a majority, or nil. replicas must be at least 3.
// routers are the scheduled pods, sorted by ordinal. nodes maps names to all nodes, and is nil if they cannot be read.
func Assess(replicas int, routers []*corev1.Pod, nodes map[string]*corev1.Node) *Risk {
	for _, level := range []Level{LevelNode, LevelZone} {
		risk := topology{level: level, nodes: nodes}.assess(replicas, routers)
		if risk != nil {
			risk.excess = excess(replicas, routers, nodes)
			return risk
		}
	}
	return nil
}

// SurvivesAnyLoss reports whether routers, without those of any one node or zone, are still a majority of clusterSize. nodes is
// as for Assess.
func SurvivesAnyLoss(clusterSize int, routers []*corev1.Pod, nodes map[string]*corev1.Node) bool {
	spare := len(routers) - (clusterSize/2 + 1)
	return spare > 0 && !slices.ContainsFunc([]Level{LevelNode, LevelZone}, func(level Level) bool {
		risk, _ := topology{level: level, nodes: nodes}.crowded(spare, routers)
		return risk != nil
	})
}

func excess(replicas int, routers []*corev1.Pod, nodes map[string]*corev1.Node) (sum int) {
	for _, level := range []Level{LevelNode, LevelZone} {
		for _, pods := range (topology{level: level, nodes: nodes}).routersByDomain(routers) {
			sum += max(0, len(pods)-ToleratedLosses(replicas))
		}
	}
	return sum
}

// OtherNode returns a node besides its own that is meant for the pod of a router, or nil. It prefers one that accepts pods now,
// and usable reports whether it found one. A node that has failed or is cordoned still counts, because that does not make the
// routers' own node any safer.
func OtherNode(router *corev1.Pod, nodes map[string]*corev1.Node) (other *corev1.Node, usable bool) {
	meant := meantFor(router)
	selected := selectedBy(router)
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		node := nodes[name]
		switch {
		case name == router.Spec.NodeName || !meant(node):
		case selected(node) && isSchedulable(node):
			return node, true
		case other == nil:
			other = node
		}
	}
	return other, false
}

// HaveSingleNode reports whether all routers share a node, and no other node is meant for their pods. It reports false if
// there are no routers, or if nodes is nil because they cannot be read.
func HaveSingleNode(routers []*corev1.Pod, nodes map[string]*corev1.Node) bool {
	if len(routers) == 0 || nodes == nil || !ShareNode(routers) {
		return false
	}
	other, _ := OtherNode(routers[len(routers)-1], nodes)
	return other == nil
}

// ShareNode reports whether no two of the routers are on different nodes.
func ShareNode(routers []*corev1.Pod) bool {
	return !slices.ContainsFunc(routers, func(pod *corev1.Pod) bool { return pod.Spec.NodeName != routers[0].Spec.NodeName })
}

// topology groups nodes into failure domains. Depending on level, a domain is a single node or a zone.
type topology struct {
	level Level
	nodes map[string]*corev1.Node
}

// domainOf returns the failure domain of the named node: its own name or its zone. It returns "" if the zone is unknown.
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

// domains returns the set of failure domains that contain one of routers, or a node for which accepts is true.
func (t topology) domains(routers []*corev1.Pod, accepts func(*corev1.Node) bool) map[string]bool {
	found := map[string]bool{}
	for domain := range t.routersByDomain(routers) {
		found[domain] = true
	}
	for name, node := range t.nodes {
		if t.domainOf(name) != "" && accepts(node) {
			found[t.domainOf(name)] = true
		}
	}
	return found
}

// routersByDomain groups the router pods by failure domain.
func (t topology) routersByDomain(routers []*corev1.Pod) map[string][]*corev1.Pod {
	occupied := map[string][]*corev1.Pod{}
	for _, pod := range routers {
		domain := t.domainOf(pod.Spec.NodeName)
		if domain != "" {
			occupied[domain] = append(occupied[domain], pod)
		}
	}
	return occupied
}

// crowded returns the failure domain with the most routers, and those routers. It returns nil unless they are more than tolerated.
func (t topology) crowded(tolerated int, routers []*corev1.Pod) (*Risk, []*corev1.Pod) {
	occupied := t.routersByDomain(routers)
	risk := &Risk{Level: t.level}
	for _, domain := range slices.Sorted(maps.Keys(occupied)) {
		if len(occupied[domain]) > len(occupied[risk.Domain]) {
			risk.Domain = domain
		}
	}
	crowded := occupied[risk.Domain]
	if len(crowded) <= tolerated {
		return nil, nil
	}
	// Report no risk if the routers can run in only one zone. The user has then accepted the risk of losing that zone.
	if t.level == LevelZone && len(t.domains(routers, meantFor(crowded[len(crowded)-1]))) < 2 {
		return nil, nil
	}
	for _, pod := range crowded {
		risk.Routers = append(risk.Routers, pod.Name)
	}
	return risk, crowded
}

func (t topology) assess(replicas int, routers []*corev1.Pod) *Risk {
	risk, crowded := t.crowded(ToleratedLosses(replicas), routers)
	if risk == nil {
		return nil
	}
	last := crowded[len(crowded)-1]
	risk.Obstacle = t.obstacle(replicas, last, routers)
	if risk.Obstacle != "" {
		return risk
	}
	others := slices.DeleteFunc(slices.Clone(routers), func(pod *corev1.Pod) bool { return pod == last })
	risk.Targets = move{pod: last, others: others, nodes: t.nodes, maxRoutersPerDomain: ToleratedLosses(replicas)}.targets(t.level)
	if len(risk.Targets) == 0 {
		risk.Obstacle = fmt.Sprintf("The scheduler would not choose a better %s, so the operator moves no router: "+
			"check the nodes for taints with the effect PreferNoSchedule, and spec.pod for affinities and constraints.", t.level)
		return risk
	}
	risk.PodToEvict = last
	return risk
}

// obstacle returns a message with the remedy if evicting pod would not spread the routers better, and otherwise "".
func (t topology) obstacle(replicas int, pod *corev1.Pod, routers []*corev1.Pod) string {
	if t.nodes == nil {
		return fmt.Sprintf("The operator may not list nodes, so it moves no router: if another node has room, delete pod %s.", pod.Name)
	}
	selected := selectedBy(pod)
	accepts := func(node *corev1.Node) bool { return selected(node) && isSchedulable(node) }
	needed := (replicas + ToleratedLosses(replicas) - 1) / ToleratedLosses(replicas)
	own := t.nodes[pod.Spec.NodeName]
	switch usable := len(t.domains(routers, accepts)); {
	case usable < needed:
		return t.shortageMessage(replicas, needed, usable)
	case own == nil || !accepts(own):
		// The pod's current node accepts no new pods. If another pod filled the target node after the eviction, the router's
		// new pod could not return to the current node, and would stay pending.
		return fmt.Sprintf("Node %s accepts no new pod, so the operator moves no router away from it: drain or uncordon it.", pod.Spec.NodeName)
	case dependsOnOtherPods(pod):
		return fmt.Sprintf("Where a router can run depends on other pods, so the operator moves none: if another %s can take it, delete pod %s.", t.level, pod.Name)
	case spreadsBy(pod, corev1.LabelTopologyZone), t.level == LevelNode && spreadsBy(pod, corev1.LabelHostname):
		return ""
	}
	return "Add a constraint for " + t.key() + " to spec.pod.topologySpreadConstraints."
}

// shortageMessage returns the status message, with a remedy, for a cluster with too few usable nodes or zones.
func (t topology) shortageMessage(replicas, needed, usable int) string {
	remedy := "add or uncordon a node"
	switch {
	case replicas%2 == 0 && usable >= 3:
		return fmt.Sprintf("%d routers need %d %ss, and %d accept their pods: use an odd number of routers.", replicas, needed, t.level, usable)
	case t.level == LevelZone:
		remedy = "add a node in a third zone, since one of two always has half of the routers"
	}
	message := fmt.Sprintf("%d routers need %d %ss that accept their pods, and there are fewer: %s. "+
		"Karpenter adds one only if spec.pod.topologySpreadConstraints has %s with DoNotSchedule and minDomains: %d.",
		replicas, needed, t.level, remedy, t.key(), needed)
	if usable == 2 {
		message += fmt.Sprintf(" To stay on two %ss and survive the loss of either, state partitionPolicy: AllSides, "+
			"with which each side of a split has its own active instances.", t.level)
	}
	return message
}

// key returns the topology key for t.level: the hostname label or the zone label.
func (t topology) key() string {
	if t.level == LevelNode {
		return corev1.LabelHostname
	}
	return corev1.LabelTopologyZone
}

// selectedBy returns a function that reports whether a pod's node selector and affinity allow a node, and whether the
// pod tolerates its taints.
func selectedBy(pod *corev1.Pod) func(*corev1.Node) bool {
	affinity := nodeaffinity.GetRequiredNodeAffinity(pod)
	isHardTaint := func(taint *corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	return func(node *corev1.Node) bool {
		matches, err := affinity.Match(node)
		_, untolerated := scheduling.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, pod.Spec.Tolerations, isHardTaint, true)
		return err == nil && matches && !untolerated
	}
}

// meantFor is like selectedBy, but ignores the taints with which Kubernetes marks a node that has failed or is cordoned.
func meantFor(pod *corev1.Pod) func(*corev1.Node) bool {
	selected := selectedBy(pod)
	isCondition := func(taint corev1.Taint) bool { return strings.HasPrefix(taint.Key, "node.kubernetes.io/") }
	return func(node *corev1.Node) bool {
		recovered := *node
		recovered.Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), isCondition)
		return selected(&recovered)
	}
}

// IsReady reports whether a node's condition Ready is True.
func IsReady(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// isSchedulable reports whether a node is ready, and neither cordoned nor being deleted.
func isSchedulable(node *corev1.Node) bool {
	return IsReady(node) && !node.Spec.Unschedulable && node.DeletionTimestamp == nil
}

// spreadsBy reports whether pod has a topology spread constraint or a preferred anti-affinity for the topology key.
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
