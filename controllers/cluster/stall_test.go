package cluster

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func unschedulablePod() corev1.Pod {
	return corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Reason: corev1.PodReasonUnschedulable}}}}
}

func TestWhenAHoldStalls(t *testing.T) {
	const never = time.Duration(-1)
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	wait := func(reason string, lasting bool) rollout.Decision {
		return rollout.Decision{Action: rollout.ActionWait, Reason: reason, NeedsUser: lasting}
	}
	terminating := corev1.Pod{DeletionTimestamp: new(metav1.NewTime(start.Add(-time.Second)))}
	draining := corev1.Pod{DeletionTimestamp: new(metav1.NewTime(start.Add(2 * time.Hour)))}
	for name, test := range map[string]struct {
		decision rollout.Decision
		pods     []corev1.Pod
		lost     *conditions.State
		after    time.Duration
		reason   string
	}{
		"a quota has no room":              {decision: wait(rollout.ReasonNoRoom, true), after: capacityCheckInterval + time.Second, reason: "NoRoom"},
		"the nodes have no room":           {decision: wait(rollout.ReasonNoRoom, false), after: stallTimeout, reason: "NoRoom"},
		"two disruption budgets overlap":   {decision: wait(rollout.ReasonDisruptionBudget, true), reason: "DisruptionBudget"},
		"a budget refuses the eviction":    {decision: wait(rollout.ReasonDisruptionBudget, false), after: stallTimeout, reason: "DisruptionBudget"},
		"a router is unreachable":          {decision: wait(rollout.ReasonRouterNotHeard, false), after: stallTimeout, reason: "RouterNotHeard"},
		"the image trial has failed":       {decision: wait(rollout.ReasonImageTrialFailed, true), reason: "ImageTrialFailed"},
		"the image trial is running":       {decision: wait(rollout.ReasonImageTrial, false), after: never},
		"the gossip key is being rotated":  {decision: wait(conditions.ReasonReplacingKey, false), after: never},
		"a node is lost during an update":  {decision: wait(rollout.ReasonRouterStopping, false), lost: &conditions.State{Reason: conditions.ReasonRouterLost}, after: stallTimeout, reason: "RouterLost"},
		"a node is lost without an update": {lost: &conditions.State{Reason: conditions.ReasonRouterLost}, after: never},
		"a pod outlives its grace period":  {decision: wait(rollout.ReasonRouterStopping, false), pods: []corev1.Pod{terminating}, after: stallTimeout, reason: "RouterStopping"},
		"a router drains for a long time":  {decision: wait(rollout.ReasonRouterStopping, false), pods: []corev1.Pod{draining}, after: never},
		"a pod is not ready":               {decision: wait(rollout.ReasonRouterStarting, false), pods: []corev1.Pod{{}}, after: stallTimeout, reason: "RouterStarting"},
		"the last pod is unschedulable":    {pods: []corev1.Pod{unschedulablePod()}, after: stallTimeout, reason: "RouterBroken"},
	} {
		s := &scope{cluster: &v1alpha1.WampCluster{}, memory: &clusterState{}, decision: test.decision, pods: test.pods}
		at := func(passed time.Duration) conditions.State {
			s.now = start.Add(passed)
			return stalled(observation{blocker: s.trackBlocker(findBlocker(s, 1, test.lost))})
		}
		first := at(0)
		if test.after == never {
			if got := at(time.Hour); got.IsTrue() {
				t.Errorf("%s: Stalled is %+v after an hour, want False", name, got)
			}
			continue
		}
		if test.after > 0 && (at(test.after-time.Millisecond).IsTrue() || strings.Contains(first.Message, "No user action")) {
			t.Errorf("%s: Stalled must be False until %s, and say that the operator waits; at first it is %+v", name, test.after, first)
		}
		if got := at(test.after); !got.IsTrue() || got.Reason != test.reason {
			t.Errorf("%s: Stalled is %+v after %s, want the reason %s", name, got, test.after, test.reason)
		}

		s.memory = &clusterState{}
		s.cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionStalled, Status: metav1.ConditionTrue, Reason: test.reason}}
		if !at(test.after).IsTrue() {
			t.Errorf("%s: Stalled is False after a restart of the operator, want True", name)
		}
	}
}

func TestTrialState(t *testing.T) {
	router := func(status corev1.ContainerStatus, others ...corev1.ContainerStatus) []corev1.Pod {
		status.Name = resource.ContainerName
		return []corev1.Pod{{Status: corev1.PodStatus{ContainerStatuses: append(others, status)}}}
	}
	waiting := func(reason string, restarts int32) corev1.ContainerStatus {
		return corev1.ContainerStatus{Name: "sidecar", RestartCount: restarts, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}}
	}
	running := corev1.ContainerStatus{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	for name, test := range map[string]struct {
		pods          []corev1.Pod
		stalled       string
		early, lately trialPhase
	}{
		"no pod yet":                   {early: trialRunning, lately: trialNone},
		"the pod is refused":           {stalled: ReasonPodRefused, early: trialNone, lately: trialNone},
		"the pod is unschedulable":     {pods: []corev1.Pod{unschedulablePod()}, early: trialNone, lately: trialNone},
		"a missing Secret":             {pods: router(waiting("CreateContainerConfigError", 0)), early: trialNone, lately: trialNone},
		"a sidecar's image is missing": {pods: router(running, waiting("ErrImagePull", 0)), early: trialNone, lately: trialNone},
		"a volume is awaited":          {pods: router(waiting("ContainerCreating", 0)), early: trialRunning, lately: trialNone},
		"the image is missing":         {pods: router(waiting("ImagePullBackOff", 0)), early: trialFailed, lately: trialFailed},
		"an unsigned image":            {pods: router(waiting("SignatureValidationFailed", 0)), early: trialFailed, lately: trialFailed},
		"the registry is unavailable":  {pods: router(waiting("RegistryUnavailable", 0)), early: trialFailed, lately: trialFailed},
		"a damaged image":              {pods: router(waiting("ImageInspectError", 0)), early: trialFailed, lately: trialFailed},
		"a first crash":                {pods: router(waiting("CrashLoopBackOff", 1)), early: trialRunning, lately: trialFailed},
		"repeated crashes":             {pods: router(waiting("CrashLoopBackOff", crashLoopRestarts)), early: trialFailed, lately: trialFailed},
		"the router never gets ready":  {pods: router(running), early: trialRunning, lately: trialFailed},
	} {
		cluster := &v1alpha1.WampCluster{}
		cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionStalled, Reason: test.stalled}}
		early, _ := trialState(cluster, &appsv1.StatefulSet{}, test.pods, time.Second)
		lately, _ := trialState(cluster, &appsv1.StatefulSet{}, test.pods, stallTimeout+time.Second)
		if early != test.early || lately != test.lately {
			t.Errorf("%s: trialState is %d after a second and %d after the timeout, want %d and %d", name, early, lately, test.early, test.lately)
		}
	}
}

func TestRestartAfterALongRunIsNoCrashLoop(t *testing.T) {
	end := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for start, want := range map[time.Time]bool{end.Add(-time.Minute): true, end.Add(-time.Hour): false, time.Unix(0, 0): true, {}: true} {
		ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(start), FinishedAt: metav1.NewTime(end)}}
		for _, router := range []corev1.ContainerStatus{{State: ended}, {LastTerminationState: ended, Started: new(false)}} {
			router.Name = resource.ContainerName
			router.RestartCount = crashLoopRestarts
			text, stuck := podProblem(&corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{router}}})
			if stuck != want || (text != "") != want {
				t.Errorf("after a run from %s: stuck is %v, with the text %q; want %v", start, stuck, text, want)
			}
		}
	}
}

// An update that makes no progress becomes Stalled on time, also if the description of its wait changes meanwhile.
func TestStallTimerRestartsOnlyForAnotherCause(t *testing.T) {
	for _, test := range []struct {
		name string
		// The update waits four minutes for demo-2 with the reason first, and then for secondPod with the reason second.
		first, second, secondPod string
		edited, wantStalled      bool
	}{
		{name: "a request fails while a router starts", first: rollout.ReasonRouterStarting, second: ReasonFailed, wantStalled: true},
		{name: "another pod lacks room for its successor", first: rollout.ReasonNoRoom, second: rollout.ReasonNoRoom, secondPod: "demo-0", wantStalled: true},
		{name: "a request fails after an edit", first: rollout.ReasonRouterStarting, second: ReasonFailed, edited: true},
		{name: "another router starts", first: rollout.ReasonRouterStarting, second: rollout.ReasonRouterStarting, secondPod: "demo-1"},
		{name: "a pod gets a node and starts", first: rollout.ReasonRouterBroken, second: rollout.ReasonRouterStarting, secondPod: "demo-2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &scope{cluster: &v1alpha1.WampCluster{}, memory: &clusterState{}, now: time.Now()}
			s.decision.Pod = "demo-2"
			s.trackBlocker(&blocker{reason: test.first, timeout: stallTimeout})

			s.now = s.now.Add(stallTimeout - time.Minute)
			s.decision.Pod = test.secondPod
			if test.edited {
				s.cluster.Generation++
			}
			second := &blocker{reason: test.second, timeout: stallTimeout}
			if s.trackBlocker(second).stalled {
				t.Error("stalled = true after four minutes, want false")
			}

			s.now = s.now.Add(time.Minute)
			if got := s.trackBlocker(second).stalled; got != test.wantStalled {
				t.Errorf("stalled = %t after five minutes, want %t", got, test.wantStalled)
			}
		})
	}
}

func TestLastingBlockerStallsOnTimeBehindAnotherOne(t *testing.T) {
	type moment struct {
		decision rollout.Decision
		lost     *conditions.State
	}
	lost := &conditions.State{Reason: conditions.ReasonRouterLost}
	noRoom := rollout.Decision{Action: rollout.ActionWait, Reason: rollout.ReasonNoRoom, Pod: "demo-1"}
	starting := rollout.Decision{Action: rollout.ActionWait, Reason: rollout.ReasonRouterStarting, Pod: "demo-0"}
	missing := rollout.Decision{Action: rollout.ActionWait, Reason: rollout.ReasonPodMissing}
	for _, test := range []struct {
		name string
		// size is the StatefulSet's size. One pod exists.
		size int32
		// The moments are at the start, after four minutes, and after five.
		first, second, third moment
		wantReason           string
	}{
		{"a router is briefly lost while there is no room", 1, moment{noRoom, nil}, moment{noRoom, lost}, moment{noRoom, nil}, rollout.ReasonNoRoom},
		{"a router is lost while another starts", 1, moment{starting, nil}, moment{starting, lost}, moment{starting, lost}, rollout.ReasonRouterStarting},
		{"both causes last", 1, moment{starting, lost}, moment{starting, lost}, moment{starting, lost}, conditions.ReasonRouterLost},
		{"room is lacking while a pod is missing", 2, moment{missing, nil}, moment{noRoom, nil}, moment{noRoom, nil}, rollout.ReasonPodMissing},
		{"a router is briefly lost twice", 1, moment{noRoom, lost}, moment{starting, nil}, moment{starting, lost}, conditions.ReasonNotStalled},
	} {
		t.Run(test.name, func(t *testing.T) {
			start := time.Now()
			s := &scope{cluster: &v1alpha1.WampCluster{}, memory: &clusterState{}, pods: []corev1.Pod{{Name: "demo-0"}}}
			s.memory.scale.size = test.size
			stalledAt := func(passed time.Duration, m moment) conditions.State {
				s.now = start.Add(passed)
				s.decision = m.decision
				return stalled(observation{blocker: s.trackBlocker(findBlocker(s, 1, m.lost))})
			}
			stalledAt(0, test.first)
			if got := stalledAt(stallTimeout-time.Minute, test.second); got.IsTrue() {
				t.Errorf("Stalled is %+v after four minutes, want False", got)
			}
			if got := stalledAt(stallTimeout, test.third); got.Reason != test.wantReason {
				t.Errorf("Stalled is %+v after five minutes, want the reason %s", got, test.wantReason)
			}
		})
	}
}
