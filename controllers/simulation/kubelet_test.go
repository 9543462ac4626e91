package simulation

import (
	"net/http"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// failedPodBackoff is how long a pod that the kubelet has rejected stays before it is created again.
const failedPodBackoff = 20 * time.Second

// pod is the simulated kubelet's state of one router pod.
type pod struct {
	name, ip string
	uid      types.UID
	template *corev1.PodTemplateSpec
	// startAt is when the kubelet starts the router, or starts it again. goneAt is when a terminating pod disappears.
	startAt, goneAt time.Time
	// runningSince is zero while the router does not run. exits counts its exits, and lastExit describes the latest.
	runningSince time.Time
	exits        int32
	lastExit     *corev1.ContainerStateTerminated
	ready        bool
	readyChanged time.Time
	// hasWorked is true once the router has loaded the snapshot, and hasServed once the pod has been ready.
	hasWorked, hasServed bool
	// hasClients is true if clients have connected since the router's latest start.
	hasClients bool
	// oomKilledSince is when the router's latest unbroken series of OOM kills began. It is zero after any other exit.
	oomKilledSince time.Time
	// status and state are the latest reports of the kubelet and of the router. streams are the router's open state streams.
	status  corev1.PodStatus
	state   v1alpha1.RouterReplicaState
	streams []*stream
}

func (p *pod) runs() bool { return !p.runningSince.IsZero() }

// exit terminates the router's process, if it runs. The kubelet restarts it after the back-off.
func (p *pod) exit(backoff time.Duration) {
	if !p.runs() {
		return
	}
	p.lastExit = &corev1.ContainerStateTerminated{ExitCode: 2, StartedAt: metav1.NewTime(p.runningSince), FinishedAt: metav1.Now()}
	p.exits++
	p.runningSince = time.Time{}
	p.startAt = time.Now().Add(backoff)
	p.hasClients = false
	p.oomKilledSince = time.Time{}
	p.closeStreams()
}

// oomKill terminates the running router for lack of memory. The kubelet restarts it after the back-off.
func (p *pod) oomKill(backoff time.Duration) {
	since := p.oomKilledSince
	if since.IsZero() {
		since = time.Now()
	}
	p.exit(backoff)
	p.oomKilledSince = since
	p.lastExit.ExitCode = 137
	p.lastExit.Reason = "OOMKilled"
}

func (p *pod) showsOOMKill() bool { return !p.oomKilledSince.IsZero() }

// runKubelets advances the pods of a cluster, and reports their status.
func (sim *simulator) runKubelets(c *cluster) {
	now := time.Now()
	for _, p := range slices.Clone(c.pods) {
		flaw := sim.flawOf(p.template.Labels)
		switch {
		case !p.goneAt.IsZero() && now.After(p.goneAt), p.status.Phase == corev1.PodFailed && now.Sub(p.startAt) > failedPodBackoff:
			sim.removePod(c, p)
		case flaw.status != nil:
		case p.runs() && flaw.router == exits:
			p.exit(min(10*time.Second<<min(p.exits, 5), 5*time.Minute))
		case p.runs() && p.hasClients && flaw.router == runsOutOfMemory:
			sim.note("the router of %s is OOM-killed", p.name)
			p.oomKill(sim.seconds(1, 10))
		case !p.runs() && p.goneAt.IsZero() && now.After(p.startAt):
			p.runningSince = now
		}
	}
	sim.runRouters(c)
	for _, p := range c.pods {
		ready := p.runs() && p.state.Ready
		if ready != p.ready {
			c.clientsWait = c.clientsWait || !ready
			p.ready = ready
			p.readyChanged = now
			c.readyAt[c.readyPods()] = now // the operator can read the pods between two changes of one tick
		}
		if ready && !p.hasServed {
			p.hasServed = true
			c.progressAt = now
		}
		status := sim.statusOf(p)
		if !reflect.DeepEqual(status, p.status) {
			p.status = status
			sim.replace(key{"pods", p.name}, "status", status)
		}
	}
	c.connectClients()
}

// connectClients spreads the clients that have lost their router over the ready routers. Other clients stay where they are, so
// a new router has none at first.
func (c *cluster) connectClients() {
	if !c.clientsWait {
		return
	}
	for _, p := range c.pods {
		if p.ready {
			p.hasClients = true
			c.clientsWait = false
		}
	}
}

func (sim *simulator) statusOf(p *pod) corev1.PodStatus {
	if status := sim.flawOf(p.template.Labels).status; status != nil {
		return *status
	}
	if !p.runs() && p.exits == 0 {
		return *waiting("ContainerCreating")
	}
	router := corev1.ContainerStatus{Name: resource.ContainerName, Ready: p.ready, RestartCount: p.exits, Started: new(p.runs())}
	router.LastTerminationState.Terminated = p.lastExit
	switch {
	case p.runs():
		router.State.Running = &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(p.runningSince)}
	case time.Since(p.lastExit.FinishedAt.Time) < 5*time.Second:
		router.RestartCount--
		router.State.Terminated = p.lastExit
	default:
		router.RestartCount--
		router.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
	}
	status := corev1.PodStatus{Phase: corev1.PodRunning, PodIP: p.ip, ContainerStatuses: []corev1.ContainerStatus{router}}
	for _, kind := range []corev1.PodConditionType{corev1.ContainersReady, corev1.PodReady} {
		condition := corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(p.readyChanged)}
		if !p.ready {
			condition.Status = corev1.ConditionFalse
			condition.Reason = "ContainersNotReady"
		}
		status.Conditions = append(status.Conditions, condition)
	}
	return status
}

// patchPodStatus answers the patch with which the operator takes an unreachable pod out of the Service, or puts it back.
// The kubelet restores its own status at the next tick.
func (sim *simulator) patchPodStatus(r request) *http.Response {
	stored := sim.objects[r.key]
	if decode[corev1.Pod](r.body).ResourceVersion != decode[corev1.Pod](stored).ResourceVersion {
		return errorResponse(errConflict)
	}
	patched, err := strategicpatch.StrategicMergePatch(stored, r.body, corev1.Pod{})
	if err != nil {
		panic(err)
	}
	_, p := sim.findPod(func(p *pod) bool { return p.name == r.name })
	p.status = decode[corev1.Pod](patched).Status
	sim.replace(r.key, "status", p.status)
	return response(http.StatusOK, sim.objects[r.key])
}

// waiting returns the status of a pod whose router has never run.
func waiting(reason string) *corev1.PodStatus {
	state := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
	return &corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{Name: resource.ContainerName, State: state}}}
}
