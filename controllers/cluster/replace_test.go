package cluster

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// A terminating pod on a lost node does not block an update to a corrected template. Here demo-2 is terminating and demo-0 crashes.
func TestPodOnALostNodeDoesNotHoldACorrectedTemplate(t *testing.T) {
	crashing := rollout.Pod{Name: "demo-1", Outdated: true, HasRun: true}
	for name, test := range map[string]struct {
		// sinceDeadline is the time since the end of demo-2's grace period.
		sinceDeadline time.Duration
		second        rollout.Pod
		// removed is the pod that the operator must delete, or "".
		removed string
	}{
		"demo-2 may still be draining":   {-time.Second, crashing, ""},
		"the node of demo-2 is lost":     {time.Minute, crashing, "demo-1"},
		"demo-1 is already terminating":  {time.Minute, rollout.Pod{Name: "demo-1", Outdated: true, Stopping: true}, ""},
		"the new demo-1 has not started": {time.Minute, rollout.Pod{Name: "demo-1"}, ""},
		"the new demo-1 is ready":        {time.Minute, rollout.Pod{Name: "demo-1", Ready: true}, "demo-0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &scope{name: types.NamespacedName{Name: "demo"}, now: time.Unix(1e9, 0)}
			set := &appsv1.StatefulSet{}
			set.Spec.Replicas = new(int32(3))
			set.Spec.Template.Spec.Containers = []corev1.Container{{}}
			set.Status.UpdateRevision = "corrected"
			deadline := metav1.NewTime(s.now.Add(-test.sinceDeadline))
			terminating := &corev1.Pod{Name: "demo-2", DeletionTimestamp: &deadline}

			got := rollout.Decide(rollout.View{Desired: 3, Pods: []rollout.Pod{
				{Name: "demo-0", Outdated: true, HasRun: true}, test.second, rolloutPodOf(s, set, terminating, false),
			}})
			removed := ""
			if got.Action != rollout.ActionWait {
				removed = got.Pod
			}
			if removed != test.removed {
				t.Errorf("the operator stops pod %q, want %q; the decision is %+v", removed, test.removed, got)
			}
		})
	}
}

// Routine steps of an update have the reason RollingOut. A wait that needs attention has its own reason, and causes one event.
func TestWaitingIsToldOnce(t *testing.T) {
	o := threeRouters(func(o *observation) {
		o.outdated = 2
		o.decision = rollout.Decision{Action: rollout.ActionWait, Reason: rollout.ReasonRouterStarting, Message: "Pod demo-2 is starting."}
	})
	if got := progressing(o); got.Reason != conditions.ReasonRollingOut || got.Message != "2 of 3 routers remain to be replaced. Pod demo-2 is starting." {
		t.Errorf("Progressing is %+v, want RollingOut with the remaining routers and the starting pod", got)
	}
	o.decision = rollout.Decision{Action: rollout.ActionWait, Reason: rollout.ReasonRouterBroken, Message: "Pod demo-2: image."}
	got := progressing(o)
	if got.Reason != rollout.ReasonRouterBroken || !got.IsTrue() {
		t.Errorf("Progressing is %+v, want True with the reason RouterBroken", got)
	}
	condition := func(reason string) []metav1.Condition {
		return []metav1.Condition{{Type: v1alpha1.ConditionProgressing, Reason: reason, Message: "m"}}
	}
	if e, ok := waitingEvent(condition(conditions.ReasonRollingOut), condition(rollout.ReasonRouterBroken)); !ok || e.Type != corev1.EventTypeWarning || e.Note != "m" || e.Action == "" {
		t.Errorf("waitingEvent = %+v, %v; want a warning with an action and the condition's message", e, ok)
	}
	for _, quiet := range [][2]string{{rollout.ReasonRouterBroken, rollout.ReasonRouterBroken}, {rollout.ReasonRouterBroken, conditions.ReasonRollingOut}, {conditions.ReasonRollingOut, ReasonSettled}, {ReasonSettled, conditions.ReasonReplacingKey}} {
		if e, ok := waitingEvent(condition(quiet[0]), condition(quiet[1])); ok {
			t.Errorf("the change of reason %v causes the event %+v, want none", quiet, e)
		}
	}
}

// After a failed image trial, a crashing pod is kept only if it has another image than the template. A node drain can give a
// waiting WampCluster the new image, and if its router then crashes, a corrected spec must reach that pod.
func TestFailedTrialKeepsOnlyCrashingPodsWithAnotherImage(t *testing.T) {
	set := &appsv1.StatefulSet{}
	set.Spec.Replicas = new(int32(1))
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: resource.ContainerName, Image: "router:2"}}
	set.Status.UpdateRevision = "corrected"
	s := &scope{name: types.NamespacedName{Name: "demo"}}
	for image, want := range map[string]rollout.Action{"router:1": rollout.ActionWait, "router:2": rollout.ActionRemove} {
		pod := &corev1.Pod{Name: "demo-0"}
		pod.Spec.Containers = []corev1.Container{{Name: resource.ContainerName, Image: image}}
		pod.Status.Phase = corev1.PodRunning
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name:  resource.ContainerName,
			State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}},
		}}
		got := rollout.Decide(rollout.View{
			Desired: 1,
			Pods:    []rollout.Pod{rolloutPodOf(s, set, pod, false)},
			Canary:  &rollout.Canary{Failed: true},
		})
		if got.Action != want {
			t.Errorf("pod with %s: decide = %+v, want %s", image, got, want)
		}
	}
}

func TestLongOutageAllowsOneReplacement(t *testing.T) {
	pod := &corev1.Pod{Name: "demo-0", Labels: resource.Labels("demo")}
	other := pod.DeepCopy()
	other.Name = "demo-1"
	r := &Reconciler{Client: fake.NewClientBuilder().WithObjects(pod, other).Build(), Watcher: &routerstate.Watcher{}}
	s := &scope{name: types.NamespacedName{Name: "demo"}, memory: &clusterState{}, now: time.Unix(1000, 0), decision: rollout.Decision{Action: rollout.ActionRemove}}
	s.memory.rollout.stopped = map[types.UID]bool{}
	expect := func(passed time.Duration, want bool) {
		t.Helper()
		s.now = s.now.Add(passed)
		err := r.readRouters(t.Context(), s)
		if err != nil || s.longOutage != want {
			t.Fatalf("longOutage is %v, with the error %v; want %v and no error", s.longOutage, err, want)
		}
	}
	expect(0, false)
	expect(stallTimeout-time.Second, false)
	expect(time.Second, true)
	if err := r.stopPod(t.Context(), s, pod, false); err != nil {
		t.Fatal(err)
	}
	expect(time.Second, false)
}

func TestPodWithHigherResourcesIsOversized(t *testing.T) {
	specWith := func(resources string) corev1.PodSpec {
		router := corev1.Container{Name: resource.ContainerName}
		if err := yaml.Unmarshal([]byte(resources), &router.Resources); err != nil {
			t.Fatal(err)
		}
		return corev1.PodSpec{Containers: []corev1.Container{router}}
	}
	set := &appsv1.StatefulSet{}
	set.Spec.Template.Spec = specWith("{requests: {cpu: 2}, limits: {memory: 1Gi}}")
	for resources, want := range map[string]bool{
		"{requests: {cpu: 2000m}, limits: {memory: 1Gi}}":     false,
		"{requests: {cpu: 1}, limits: {memory: 1Gi}}":         false,
		"{requests: {cpu: 2}, limits: {memory: 1Gi, cpu: 4}}": false,
		"{requests: {cpu: 3}, limits: {memory: 1Gi}}":         true,
		"{requests: {cpu: 2}, limits: {memory: 2Gi}}":         true,
	} {
		pod := &corev1.Pod{Name: "demo-0", Spec: specWith(resources)}
		if got := rolloutPodOf(partitioned(""), set, pod, false).Oversized; got != want {
			t.Errorf("Oversized is %t with %s, want %t", got, resources, want)
		}
	}
}
