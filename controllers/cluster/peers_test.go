package cluster

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// The operator lets a router start alone only after no router has served for a while, and chooses only one at a time.
func TestChooseFounder(t *testing.T) {
	start := time.Unix(1e9, 0)
	s := &scope{memory: &clusterState{}, view: routerstate.View{Replicas: map[string]routerstate.Replica{}}}
	router := func(number int, state *v1alpha1.RouterReplicaState) {
		name := fmt.Sprintf("demo-%d", number)
		s.pods = append(s.pods, corev1.Pod{Name: name, Status: corev1.PodStatus{
			Phase: corev1.PodRunning, PodIP: "10.0.0.1", ContainerStatuses: []corev1.ContainerStatus{{
				Name: resource.ContainerName, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}},
		}})
		s.view.Replicas[name] = routerstate.Replica{Believed: state != nil, State: state}
	}
	waiting := func(member string) *v1alpha1.RouterReplicaState {
		return &v1alpha1.RouterReplicaState{Member: member, Waiting: "1 of 3 have started"}
	}
	expect := func(after time.Duration, want string) {
		t.Helper()
		s.now = start.Add(after)
		if s.memory.bootstrap.routerToStartAlone = chooseRouterToStartAlone(s); s.memory.bootstrap.routerToStartAlone != want {
			t.Errorf("after %v, the router chosen to start alone is %q, want %q", after, s.memory.bootstrap.routerToStartAlone, want)
		}
	}
	expect(0, "")
	router(1, waiting("demo-1.a"))
	expect(0, "")
	expect(startAloneAfter-1, "")
	expect(startAloneAfter, "demo-1.a")
	s.pods = append(s.pods, corev1.Pod{Name: "demo-2", Status: corev1.PodStatus{Phase: corev1.PodPending}})
	expect(startAloneAfter+1, "demo-1.a")
	s.pods, s.view.Replicas = nil, map[string]routerstate.Replica{}
	router(0, waiting("demo-0.a"))
	router(1, waiting("demo-1.a"))
	expect(startAloneAfter+2, "demo-1.a") // demo-1 stays chosen, although demo-0 has a lower ordinal
	s.view.Replicas["demo-1"] = routerstate.Replica{Believed: true, State: waiting("demo-1.b")}
	expect(startAloneAfter+3, "demo-0.a") // demo-1 has restarted, so the operator chooses again
	router(2, nil)                        // demo-2 runs without reporting, so the longer timeout applies
	expect(startAloneAfter+4, "")
	expect(startAloneAfterIfUnreachable, "demo-0.a")
	s.view.Replicas["demo-1"] = routerstate.Replica{Believed: true, State: &v1alpha1.RouterReplicaState{Member: "demo-1.b", Ready: true}}
	expect(startAloneAfterIfUnreachable+1, "")
	s.view.Replicas["demo-1"] = routerstate.Replica{Believed: true, State: waiting("demo-1.c")}
	expect(startAloneAfterIfUnreachable+2, "") // demo-1 has served in between, so the timeout starts over
}
