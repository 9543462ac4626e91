package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/scaling"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// partitioned returns the scope of a reconcile with one router for each letter, each on a node of its own:
//
//	S  is reachable and serves clients
//	m  is reachable and in a minority
//	r  is unreachable, and its pod is ready
//	u  is unreachable, and its pod is not ready
//	x  has just been marked as lost by an operator
//	X  was marked as lost a minute ago
//	D  is on a node that Kubernetes considers not ready
func partitioned(routers string) *scope {
	s := &scope{name: types.NamespacedName{Name: "demo"}, now: time.Now(), memory: &clusterState{clusterSize: int32(len(routers))}}
	s.memory.compiled = &snapshot.Snapshot{Hash: "h"}
	s.memory.scale.podsWithConfirmedSize = map[types.UID]bool{}
	s.view = routerstate.View{Reachability: routerstate.Reachable, Replicas: map[string]routerstate.Replica{}}
	var members []string
	for i, letter := range routers {
		if letter == 'S' || letter == 'm' {
			members = append(members, fmt.Sprint("demo-", i))
		}
	}
	for i, letter := range routers {
		name := fmt.Sprint("demo-", i)
		ready := map[rune]corev1.PodCondition{
			'S': {Status: corev1.ConditionTrue},
			'r': {Status: corev1.ConditionTrue},
			'm': {Status: corev1.ConditionFalse, Reason: "ContainersNotReady"},
			'u': {Status: corev1.ConditionFalse, Reason: "ContainersNotReady"},
			'x': {Status: corev1.ConditionFalse, Reason: "RouterLost", LastTransitionTime: metav1.NewTime(s.now)},
			'X': {Status: corev1.ConditionFalse, Reason: "RouterLost", LastTransitionTime: metav1.NewTime(s.now.Add(-time.Minute))},
			'D': {Status: corev1.ConditionFalse},
		}[letter]
		ready.Type = corev1.PodReady
		s.pods = append(s.pods, corev1.Pod{
			Name: name, UID: types.UID(name),
			Spec: corev1.PodSpec{NodeName: fmt.Sprint("node", i)},
			Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "192.0.2.1", Conditions: []corev1.PodCondition{
				ready, {Type: corev1.ContainersReady, Status: corev1.ConditionTrue},
			}},
		})
		s.memory.scale.podsWithConfirmedSize[types.UID(name)] = true
		switch letter {
		case 'S', 'm':
			replica := serving("h")
			replica.State.Members = members
			replica.State.Ready = letter == 'S'
			replica.State.Minority = letter == 'm'
			s.view.Replicas[name] = replica
		case 'r', 'u', 'D':
			s.view.Replicas[name] = routerstate.Replica{Trouble: "i/o timeout"}
		}
	}
	return s
}

func TestStatusBlamesOnlyNodesThatAreKnownToBeLost(t *testing.T) {
	for _, test := range []struct {
		routers   string
		available metav1.ConditionStatus
		// described and tainted are the nodes that Ready's message must pass to kubectl describe and to kubectl taint.
		described, tainted string
	}{
		{"mrr", metav1.ConditionUnknown, "node1 node2 node0", ""},
		{"mmrrr", metav1.ConditionUnknown, "node2 node3 node4 node0 node1", ""},
		{"mrrrD", metav1.ConditionUnknown, "node1 node2 node3 node4 node0", "node4"},
		{"mDD", metav1.ConditionFalse, "node1 node2", "node1 node2"},
		{"mrD", metav1.ConditionFalse, "node1 node2 node0", "node2"}, // a single unreachable router cannot be a serving majority
		{"mr", metav1.ConditionFalse, "node1 node0", ""},
		{"muu", metav1.ConditionFalse, "", ""},
		{"rrr", metav1.ConditionTrue, "", ""}, // a NetworkPolicy can hide all routers from the operator, so the pods' readiness decides
		{"Srr", metav1.ConditionTrue, "", ""},
		{"SSx", metav1.ConditionTrue, "node2", "node2"},
		{"Sxx", metav1.ConditionTrue, "node1 node2 node0", ""},
		{"rxx", metav1.ConditionTrue, "node1 node2", ""},
		{"SXX", metav1.ConditionTrue, "node1 node2", "node1 node2"},
	} {
		s := partitioned(test.routers)
		o := observation{desired: int32(len(s.pods)), view: s.view, pods: podStates(s.pods, s.now), lost: lostRouters(s), operatorMayBeCutOff: operatorMayBeCutOff(s)}
		for i := range o.pods {
			o.pods[i].ready = o.pods[i].ready && !isCutOff(s.view, o.pods[i].name)
		}
		if got := available(o); got.Status != test.available {
			t.Errorf("%s: Available is %+v, want %s", test.routers, got, test.available)
		}
		got := ready(o)
		between := func(start, end string) string {
			_, rest, _ := strings.Cut(got.Message, start)
			nodes, _, _ := strings.Cut(rest, end)
			return nodes
		}
		if between("kubectl describe node ", ".") != test.described || between("kubectl taint node ", " node.kubernetes.io") != test.tainted {
			t.Errorf("%s: Ready says %q, want it to describe %q and to taint %q", test.routers, got.Message, test.described, test.tainted)
		}
		if test.described != "" && (got.Status != metav1.ConditionFalse || got.Reason != conditions.ReasonRouterLost) {
			t.Errorf("%s: Ready is %+v, want False with the reason RouterLost", test.routers, got)
		}
	}
}

// eachPartition calls check for every string of two to five of the given letters.
func eachPartition(letters, prefix string, check func(routers string)) {
	if len(prefix) >= 2 {
		check(prefix)
	}
	if len(prefix) == 5 {
		return
	}
	for _, letter := range letters {
		eachPartition(letters, prefix+string(letter), check)
	}
}

// A router that is marked as lost is replaced only if the routers on most nodes cannot reach it either.
func TestUpdateStopsNoRouterForItsSilence(t *testing.T) {
	set := &appsv1.StatefulSet{Status: appsv1.StatefulSetStatus{UpdateRevision: "next"}}
	eachPartition("Smrx", "", func(routers string) {
		s := partitioned(routers)
		set.Spec.Replicas = new(int32(len(routers)))
		view := rollout.View{Desired: len(routers)}
		for i := range s.pods {
			view.Pods = append(view.Pods, rolloutPodOf(s, set, &s.pods[i], false))
		}
		got := rollout.Decide(view)
		if strings.Contains(routers, "x") && 2*strings.Count(routers, "S") > len(routers) {
			if got.Action != rollout.ActionDrain || !strings.Contains("mx", string(routers[got.Pod[len("demo-")]-'0'])) {
				t.Errorf("%s: decide = %+v, want the replacement of an unready router", routers, got)
			}
			return
		}
		if got.Action == rollout.ActionWait || !strings.ContainsAny(routers, "rx") {
			return
		}
		if !isInMinority(s.view.Replicas[got.Pod]) {
			t.Errorf("%s: decide = %+v, want a wait or the replacement of a router in a minority", routers, got)
		}
	})
}

func TestOperatorsOwnNodeCountsForItsSide(t *testing.T) {
	for _, test := range []struct {
		routers, ownNode string
		replaces         bool
	}{
		{"Sx", "third", true},
		{"Sx", "node0", false},
		{"Sx", "", false},
		{"rx", "third", false},
		{"Sxx", "third", false},
		{"SSxx", "third", true},
	} {
		s := partitioned(test.routers)
		s.ownNode = test.ownNode
		got := isUnreachableFromMostNodes(s, &s.pods[len(s.pods)-1])
		doubts := strings.Contains(lostRouters(s).Message, "may be cut off")
		if got != test.replaces || doubts == test.replaces {
			t.Errorf("%+v: isUnreachableFromMostNodes = %t, and the message doubts the operator's network: %t; want %t and %t", test, got, doubts, test.replaces, !test.replaces)
		}
	}
}

// If the operator reaches only a minority, the silent routers may be serving. No scaling step may cost them their majority.
func TestScalingKeepsTheMajorityThatIsNotHeard(t *testing.T) {
	eachPartition("mr", "", func(routers string) {
		silent := strings.Count(routers, "r")
		size := len(routers)
		if 2*silent <= size {
			return
		}
		step := scaling.Next(scaling.State{Desired: 1, Size: size, Count: size, Pods: scalingPods(partitioned(routers))})
		if remaining := strings.Count(routers[:step.Size], "r"); 2*remaining <= step.Count {
			t.Errorf("%s: the step down %+v costs the unreachable routers their majority", routers, step)
		}

		// Scaling up must be safe too, if the new router starts on the operator's side of the partition.
		s := partitioned(routers + "m")
		s.memory.clusterSize = int32(size)
		step = scaling.Next(scaling.State{Desired: size + 1, Size: size + 1, Count: size, NewestRouterHasVoted: true, Pods: scalingPods(s)})
		if 2*silent <= step.Count {
			t.Errorf("%s: the step up %+v costs the unreachable routers their majority", routers, step)
		}
	})
}
