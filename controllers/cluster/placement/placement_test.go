package placement

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// nodesOf returns ready nodes from a list such as "a b/east", in which a zone follows the slash.
func nodesOf(list string) map[string]*corev1.Node {
	nodes := map[string]*corev1.Node{}
	for entry := range strings.FieldsSeq(list) {
		name, zone, _ := strings.Cut(entry, "/")
		nodes[name] = &corev1.Node{
			Name: name, Labels: map[string]string{"pool": "general"},
			Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
		}
		if zone != "" {
			nodes[name].Labels[corev1.LabelTopologyZone] = zone
		}
	}
	return nodes
}

func TestAssess(t *testing.T) {
	type nodes = map[string]*corev1.Node
	const byHost, byZone = corev1.LabelHostname, corev1.LabelTopologyZone
	taint := func(n nodes) { n["c"].Spec.Taints = []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}} }
	taintAll := func(effect corev1.TaintEffect, names ...string) func(nodes) {
		return func(n nodes) {
			for _, name := range names {
				n[name].Spec.Taints = []corev1.Taint{{Key: "platform", Effect: effect}}
			}
		}
	}
	for _, test := range []struct {
		name, routers, nodes, spread string
		change                       func(nodes)
		// want names the failure domain at risk and the pod to move. obstacle is a part of the message if no pod can move.
		want, obstacle string
	}{
		{name: "one router on each node", routers: "a b c", nodes: "a b c", spread: byHost},
		{name: "five routers on three nodes", routers: "a b c a b", nodes: "a b c", spread: byHost},
		{name: "a free node", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a: r1"},
		{name: "two of four routers share a node", routers: "a b c a", nodes: "a b c d", spread: byHost, want: "node a: r3"},
		{name: "three of five routers share a node", routers: "a a a b c", nodes: "a b c", spread: byHost, want: "node a: r2"},
		{name: "only two nodes exist", routers: "a a a", nodes: "a b", spread: byHost, want: "node a", obstacle: "need 3 nodes"},
		{name: "a cordoned node", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a", obstacle: "need 3 nodes",
			change: func(n nodes) { n["c"].Spec.Unschedulable = true }},
		{name: "a node that is not ready", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a", obstacle: "need 3 nodes",
			change: func(n nodes) { n["c"].Status.Conditions = nil }},
		{name: "a tainted node", routers: "a a b", nodes: "a b c", spread: byHost, change: taint, want: "node a", obstacle: "need 3 nodes"},
		{name: "a node of another pool", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a", obstacle: "need 3 nodes",
			change: func(n nodes) { n["c"].Labels["pool"] = "batch" }},
		{name: "the crowded node is cordoned", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a", obstacle: "drain or uncordon",
			change: func(n nodes) { n["a"].Spec.Unschedulable = true }},
		{name: "no spread constraint for nodes", routers: "a a b", nodes: "a b c", spread: "rack", want: "node a", obstacle: byHost},
		{name: "only one zone exists", routers: "a b c", nodes: "a/x b/x c/x", spread: byHost},
		{name: "only two zones exist", routers: "a b c", nodes: "a/x b/x c/y d/y", spread: byZone, want: "zone x", obstacle: "need 3 zones"},
		{name: "a free zone", routers: "a b c", nodes: "a/x b/x c/y d/z", spread: byZone, want: "zone x: r1"},
		{name: "no constraint for zones", routers: "a b c", nodes: "a/x b/x c/y d/z", spread: byHost, want: "zone x", obstacle: byZone},
		{name: "nodes cannot be read", routers: "a a b", spread: byHost, want: "node a", obstacle: "may not list nodes"},
		{name: "a soft taint on the free node", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a", obstacle: "PreferNoSchedule",
			change: taintAll(corev1.TaintEffectPreferNoSchedule, "c")},
		{name: "a soft taint on all nodes", routers: "a a b", nodes: "a b c", spread: byHost, want: "node a: r1",
			change: taintAll(corev1.TaintEffectPreferNoSchedule, "a", "b", "c")},
		{name: "occupied zones with taints", routers: "a b c", nodes: "a/x b/x c/y", spread: byZone, want: "zone x", obstacle: "third zone",
			change: taintAll(corev1.TaintEffectNoSchedule, "a", "b", "c")},
		{name: "four routers in three zones", routers: "a b c d", nodes: "a/x b/x c/y d/z", spread: byZone, want: "zone x", obstacle: "odd number"},
	} {
		var routers []*corev1.Pod
		for i, node := range strings.Fields(test.routers) {
			routers = append(routers, &corev1.Pod{Name: fmt.Sprint("r", i), Spec: corev1.PodSpec{
				NodeName:                  node,
				NodeSelector:              map[string]string{"pool": "general"},
				TopologySpreadConstraints: []corev1.TopologySpreadConstraint{{TopologyKey: test.spread}},
			}})
		}
		var all nodes
		if test.nodes != "" {
			all = nodesOf(test.nodes)
		}
		if test.change != nil {
			test.change(all)
		}
		var got, obstacle string
		risk := Assess(len(routers), routers, all)
		if risk != nil {
			got = fmt.Sprint(risk.Level, " ", risk.Domain)
			obstacle = risk.Obstacle
		}
		if risk != nil && risk.PodToEvict != nil {
			got += ": " + risk.PodToEvict.Name
		}
		if got != test.want || !strings.Contains(obstacle, test.obstacle) {
			t.Errorf("%s: Assess found the risk %q with the obstacle %q, want %q with %q", test.name, got, obstacle, test.want, test.obstacle)
		}
	}
}

// If the scheduler keeps undoing a placement repair, the evictions back off and finally stop, even across operator restarts.
func TestRepairsEnd(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	annotations := map[string]string{}
	var pauses []string
	for i := range 2 * MaxRepairs {
		pod := types.UID(fmt.Sprint(i))
		history := ParseHistory(annotations)
		next, allowed := history.NextEvictionTime(pod)
		if !allowed {
			break
		}
		if next.After(now) {
			pauses = append(pauses, next.Sub(now).String())
			now = next
		}
		risk := &Risk{PodToEvict: &corev1.Pod{UID: pod}}
		history = history.WithEviction(risk, now)
		again, allowed := history.NextEvictionTime(pod)
		if !allowed || !again.IsZero() || history.WithEviction(risk, now.Add(time.Second)) != history {
			t.Errorf("the second eviction of pod %s counts as another repair", pod)
		}
		encoded, err := json.Marshal(history)
		if err != nil {
			t.Fatal(err)
		}
		annotations[Annotation] = string(encoded)
	}
	if got, want := strings.Join(pauses, " "), "30s 1m0s 2m0s 4m0s 8m0s"; got != want {
		t.Errorf("the pauses between repairs are %s, want %s", got, want)
	}
	history := ParseHistory(annotations)
	if history.Expired(now.Add(time.Minute)) || !history.Expired(now.Add(time.Hour)) {
		t.Error("the history does not expire an hour after the last repair")
	}
}

func TestRepairInVainWaitsForOtherNodes(t *testing.T) {
	nodes := nodesOf("c d")
	risk := func(pod types.UID, excess int, targets ...*corev1.Node) *Risk {
		return &Risk{PodToEvict: &corev1.Pod{UID: pod}, Targets: targets, excess: excess}
	}
	history := History{}.WithEviction(risk("evicted", 2, nodes["c"]), time.Time{})
	for name, test := range map[string]struct {
		history History
		risk    *Risk
		want    bool
	}{
		"the pod returned to its node":           {history, risk("new", 2, nodes["c"]), true},
		"the eviction was refused":               {history, risk("evicted", 2, nodes["c"]), false},
		"the repair helped":                      {history, risk("new", 1, nodes["c"]), false},
		"another target node has appeared":       {history, risk("new", 2, nodes["c"], nodes["d"]), false},
		"a new risk follows a successful repair": {history.AfterSuccess(), risk("new", 2, nodes["c"]), false},
	} {
		if got := test.history.LastRepairFailed(test.risk); got != test.want {
			t.Errorf("%s: LastRepairFailed = %v, want %v", name, got, test.want)
		}
	}
}

func TestFailureOfTheOtherNodeRemovesNoRisk(t *testing.T) {
	onA := []*corev1.Pod{{Spec: corev1.PodSpec{NodeName: "a"}}, {Spec: corev1.PodSpec{NodeName: "a"}}}
	inZoneX := []*corev1.Pod{onA[0], {Spec: corev1.PodSpec{NodeName: "c"}}, {Spec: corev1.PodSpec{NodeName: "d"}}}
	for taint, isMeant := range map[string]bool{
		corev1.TaintNodeUnreachable:             true,
		corev1.TaintNodeUnschedulable:           true,
		"node-role.kubernetes.io/control-plane": false,
	} {
		two := nodesOf("a b")
		zones := nodesOf("a/x b/y c/x d/x")
		for _, node := range []*corev1.Node{two["b"], zones["b"]} {
			node.Spec.Taints = []corev1.Taint{{Key: taint, Effect: corev1.TaintEffectNoSchedule}}
		}
		if got := HaveSingleNode(onA, two); got == isMeant {
			t.Errorf("HaveSingleNode = %t while the other node has the taint %s", got, taint)
		}
		if risk := Assess(3, inZoneX, zones); (risk != nil) != isMeant {
			t.Errorf("the risk is %v while the other zone has the taint %s", risk, taint)
		}
	}
}
