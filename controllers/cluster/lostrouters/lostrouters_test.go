package lostrouters

import (
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

var (
	ready        = corev1.PodCondition{Status: corev1.ConditionTrue}
	marked       = corev1.PodCondition{Status: corev1.ConditionFalse, Reason: reasonRouterLost}
	nodeNotReady = corev1.PodCondition{Status: corev1.ConditionFalse}
	probeFails   = corev1.PodCondition{Status: corev1.ConditionFalse, Reason: "ContainersNotReady"}

	silent  = probeResult{silent: true}
	refused = probeResult{}
)

func newPod(name string, condition corev1.PodCondition) *corev1.Pod {
	condition.Type = corev1.PodReady
	containers := corev1.PodCondition{Type: corev1.ContainersReady, Status: corev1.ConditionTrue}
	if condition.Reason == probeFails.Reason {
		containers.Status = corev1.ConditionFalse
	}
	return &corev1.Pod{
		Name: name, UID: types.UID(name),
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{condition, containers}},
	}
}

// readyWith returns the probe result of a ready router with the given members.
func readyWith(members string) probeResult {
	return probeResult{state: &v1alpha1.RouterReplicaState{Ready: true, Members: strings.Fields(members)}}
}

func names(pods []*corev1.Pod) string {
	var out []string
	for _, pod := range pods {
		out = append(out, pod.Name)
	}
	return strings.Join(out, " ")
}

func TestDecide(t *testing.T) {
	minority := probeResult{state: &v1alpha1.RouterReplicaState{Minority: true, Members: []string{"a"}}}
	all := [3]corev1.PodCondition{ready, ready, ready}
	for _, c := range []struct {
		name           string
		pods           [3]corev1.PodCondition
		answers        [3]probeResult
		lost, returned string
	}{
		{"one router is lost", all, [3]probeResult{readyWith("a b"), readyWith("a b"), silent}, "c", ""},
		{"two routers are lost", all, [3]probeResult{readyWith("a"), silent, silent}, "b c", ""},
		{"the operator reaches no router", all, [3]probeResult{silent, silent, silent}, "", ""},
		{"only the operator cannot reach a router", all, [3]probeResult{readyWith("a b c"), readyWith("a b c"), silent}, "", ""},
		{"one peer still reaches a silent router", all, [3]probeResult{readyWith("a b"), readyWith("a b c"), silent}, "", ""},
		{"only its peers cannot reach a router", all, [3]probeResult{readyWith("a b"), readyWith("a b"), readyWith("c")}, "", ""},
		{"a stopped container is left to its kubelet", all, [3]probeResult{readyWith("a b"), readyWith("a b"), refused}, "", ""},
		{"the report of a router in a minority is ignored", all, [3]probeResult{minority, silent, silent}, "", ""},
		{"the last routers in the Service stay", [3]corev1.PodCondition{marked, ready, ready}, [3]probeResult{readyWith("a"), silent, silent}, "", ""},
		{"a router returns", [3]corev1.PodCondition{ready, ready, marked}, [3]probeResult{readyWith("a b c"), readyWith("a b c"), readyWith("a b c")}, "", "c"},
		{"a router answers but has not joined", [3]corev1.PodCondition{ready, ready, marked}, [3]probeResult{readyWith("a b"), readyWith("a b"), readyWith("c")}, "", ""},
		{"a router returns to an empty Service", [3]corev1.PodCondition{marked, nodeNotReady, probeFails}, [3]probeResult{readyWith("a"), silent, silent}, "", "a"},
		{"pods that Kubernetes made unready stay unready", [3]corev1.PodCondition{ready, nodeNotReady, probeFails}, [3]probeResult{readyWith("a b c"), readyWith("a b c"), readyWith("a b c")}, "", ""},
	} {
		var pods []*corev1.Pod
		answers := map[types.UID]probeResult{}
		for i, name := range []string{"a", "b", "c"} {
			pods = append(pods, newPod(name, c.pods[i]))
			answers[types.UID(name)] = c.answers[i]
		}
		got := decide(pods, answers, "")
		if names(got.lost) != c.lost || names(got.toReadmit) != c.returned {
			t.Errorf("%s: lost %q and returned %q, want %q and %q", c.name, names(got.lost), names(got.toReadmit), c.lost, c.returned)
		}
		if len(got.lost) > 0 && (got.podKeptInService == nil || slices.Contains(got.lost, got.podKeptInService)) {
			t.Errorf("%s: routers are marked as lost, but no other router is kept in the Service", c.name)
		}
	}
}

func TestClosedReadinessGateKeepsARouterOut(t *testing.T) {
	gated := newPod("b", marked)
	gated.Spec.ReadinessGates = []corev1.PodReadinessGate{{ConditionType: "example.com/load-balancer"}}
	got := decide([]*corev1.Pod{newPod("a", ready), gated}, map[types.UID]probeResult{"a": readyWith("a b"), "b": readyWith("a b")}, "")
	if len(got.toReadmit) > 0 {
		t.Error("a pod with a closed readiness gate is readmitted to the Service, want it kept out")
	}
}

func TestLost(t *testing.T) {
	for condition, want := range map[corev1.PodCondition]bool{ready: false, probeFails: false, marked: true, nodeNotReady: true} {
		if got := Lost(newPod("a", condition)); got != want {
			t.Errorf("Lost with %+v is %v, want %v", condition, got, want)
		}
	}
}

func TestRefusedConnectionIsNotSilence(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := prober{client: &http.Client{}, url: func(routerstate.Target) string { return "http://" + listener.Addr().String() }}
	pods := []*corev1.Pod{newPod("a", ready)}
	if got := p.probe(t.Context(), pods)["a"]; got != silent {
		t.Errorf("the probe of a router that does not answer is %+v, want %+v", got, silent)
	}
	_ = listener.Close()
	if got := p.read(t.Context(), pods[0]); got != refused {
		t.Errorf("the probe of a closed port is %+v, want %+v", got, refused)
	}
}
