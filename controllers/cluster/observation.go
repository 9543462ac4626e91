package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// observation holds the inputs from which the WampCluster's conditions are computed. It is filled once per reconcile, so
// that all conditions rest on the same state.
type observation struct {
	cluster string
	desired int32
	pods    []podState
	// outdated is the number of pods with an older template. generationUnobserved is true if the StatefulSet controller has
	// not processed the latest template yet, in which case that number is not reliable.
	outdated             int
	generationUnobserved bool
	// updated is the number of pods with the latest template. decision is the next step of the rolling update.
	updated  int32
	decision rollout.Decision
	// scaling says why the next scaling step towards spec.replicas has to wait. It is zero if no scaling is in progress.
	scaling rollout.Decision
	view    routerstate.View
	hash    string
	// disagreement is the status message about routers that have been disconnected or have had different callee lists for
	// gracePeriod, or "".
	disagreement string
	// joinOverdue is true if starting routers have been waiting for their peers for at least lookupTimeout.
	joinOverdue bool
	// split is true if two routers both report to the operator, but have been disconnected from each other for
	// lookupTimeout.
	split bool
	// rotation is the status message about a rotation of the gossip key, or "" if none is in progress. keyMismatch is the
	// status message about routers whose gossip keys differ from the Secret's, or "".
	rotation, keyMismatch string
	// listenerProblem says why the listener's certificate or client CA is missing, invalid or expired. It is nil if both are
	// usable. No pod starts without these files.
	listenerProblem *conditions.State
	// pendingCertificate says why the pods wait for a certificate: cert-manager has not issued it, or a new pod template
	// refers to unusable TLS files. It is nil if they do not wait.
	pendingCertificate *conditions.State
	problem            *conditions.State
	// createError is the StatefulSet controller's explanation of why it cannot create a pod. It is set only after pods have
	// been missing for gracePeriod.
	createError string
	// rejected is a pod of the latest template that a kubelet has refused to admit, or nil.
	rejected *rejectedPod
	// lost names the routers that do not respond and their nodes. It is nil if there are none.
	lost *conditions.State
	// operatorMayBeCutOff is true if the routers that the operator cannot reach may be a serving majority on the other side
	// of a partition. Their pods are not counted as ready.
	operatorMayBeCutOff bool
	// blocker is the cause that blocks a rollout or keeps a router pod from starting, or nil.
	blocker *blocker
	// refusedObjects is the status text with a warning for each optional object, such as the PodMonitor, that the API server
	// refuses.
	refusedObjects string
	// memoryShortage describes a recent OOM kill of a router. It is empty without one.
	memoryShortage string
	// paused is spec.paused.
	paused bool
	// previous maps condition types to their state in the stored status. It is set only while a ready router has not sent
	// its first report, so that an operator that has just started leaves the conditions about routers unchanged.
	previous map[string]conditions.State
}

// podState summarizes a router pod that is not terminating, for the WampCluster's status.
type podState struct {
	name, ip string
	node     string
	ready    bool
	// outdated is true if the pod has an older template.
	outdated bool
	// createdAfterFirstReconcile is true if the pod was created after this process first reconciled the WampCluster.
	createdAfterFirstReconcile bool
	// problem says why the pod does not start, according to its status. It is empty during a normal start.
	problem string
	// stuck is true if the pod cannot start until a user changes something.
	stuck bool
	// becameUnready is true if the pod's router was ready, has not been restarted since, and is no longer ready.
	becameUnready bool
}

// awaitsFirstReport reports whether the operator still waits for the first state report of any ready router.
func (o observation) awaitsFirstReport() bool {
	return slices.ContainsFunc(o.pods, func(p podState) bool {
		replica := o.view.Replicas[p.name]
		return p.ready && replica.State == nil && (replica.Trouble == "" || o.view.Reachability == routerstate.Unknown)
	})
}

func (o observation) ready() (n int32) {
	for _, p := range o.pods {
		if p.ready {
			n++
		}
	}
	return n
}

// newUnreportedRouter returns the name of a newly created, ready router that has not reported its state yet, or "". The
// stored status predates such a router, and so does not apply to it.
func (o observation) newUnreportedRouter() string {
	for _, p := range o.pods {
		if replica := o.view.Replicas[p.name]; p.createdAfterFirstReconcile && p.ready && replica.State == nil && replica.Trouble == "" {
			return p.name
		}
	}
	return ""
}

// readinessMessage returns a status message with the number of ready routers.
func (o observation) readinessMessage() string {
	ready := o.ready()
	switch {
	case o.operatorMayBeCutOff && ready == 0:
		return "The operator reaches no ready router, but Kubernetes calls unreachable ones ready."
	case ready > max(1, o.desired):
		return fmt.Sprintf("%d routers are ready.", ready)
	case o.desired <= 1 && ready == 1:
		return "The router is ready."
	case o.desired == 1:
		return "The router is not ready."
	case ready == 1:
		return fmt.Sprintf("1 of %d routers is ready.", o.desired)
	}
	return fmt.Sprintf("%d of %d routers are ready.", ready, o.desired)
}

// unreadyMessage returns a status message that explains why a router pod is missing or not ready, or "" if all are ready.
func (o observation) unreadyMessage() string {
	if o.pendingCertificate != nil {
		return o.pendingCertificate.Message
	}
	if o.lost != nil {
		return cmp.Or(o.minorityMessage(), o.lost.Message)
	}
	if o.rejected != nil {
		return o.rejected.message()
	}
	first := ""
	for _, p := range o.pods {
		if p.ready {
			continue
		}
		if rollout.PreventsStart(o.listenerProblem) {
			return o.listenerProblem.Message
		}
		if p.problem != "" {
			return "Pod " + p.name + ": " + p.problem
		}
		if replica := o.view.Replicas[p.name]; hasState(replica) && replica.State.Documents.Error != "" {
			return fmt.Sprintf("Router %s cannot load the snapshot: %s Use a router image of the operator's version.",
				p.name, conditions.Sentence(replica.State.Documents.Error))
		}
		if why := o.joinMessage(p.name); why != "" {
			return why
		}
		if isInMinority(o.view.Replicas[p.name]) {
			return o.minorityMessage()
		}
		if first == "" && p.becameUnready {
			first = fmt.Sprintf("The router of pod %s fails its readiness probe: check its CPU, its log and node %s.", p.name, p.node)
		}
		if first == "" {
			first = "Pod " + p.name + " is starting: if this persists, see kubectl describe pod and the pod's log."
		}
	}
	if first == "" && int32(len(o.pods)) < o.desired {
		return rollout.PodsMissing(len(o.pods), int(o.desired), o.cluster, o.createError)
	}
	return first
}

// warnings returns a status message about the first ready router that has warnings about its snapshot. The message quotes
// the first warning and gives their number. It is "" if no router has warnings.
func (o observation) warnings() string {
	for _, pod := range o.pods {
		replica := o.view.Replicas[pod.name]
		if !pod.ready || !replica.Believed || replica.State == nil || replica.State.Documents.Warnings == "" {
			continue
		}
		first, rest, _ := strings.Cut(replica.State.Documents.Warnings, "\n")
		if rest == "" {
			return fmt.Sprintf("%s reports a warning: %s", pod.name, conditions.Sentence(first))
		}
		return fmt.Sprintf("%s reports %d warnings, the first: %s", pod.name, 2+strings.Count(rest, "\n"), conditions.Sentence(first))
	}
	return ""
}

// scalingProgress returns the status message of a scaling step, including why a pod is missing or not ready.
func (o observation) scalingProgress() string {
	unready := slices.ContainsFunc(o.pods, func(p podState) bool { return !p.ready })
	if !unready && o.createError == "" {
		return o.scaling.Message
	}
	return strings.TrimSpace(o.scaling.Message + " " + o.unreadyMessage())
}

// scaleDownMessage returns a status message with the number of routers that exceed spec.replicas.
func (o observation) scaleDownMessage() string {
	if n := len(o.pods) - int(o.desired); n != 1 {
		return fmt.Sprintf("%d routers remain to be stopped.", n)
	}
	return "1 router remains to be stopped."
}

// rolloutMessage returns a status message with the progress of the rolling update.
func (o observation) rolloutMessage() string {
	switch existing := int32(len(o.pods)); {
	case !o.generationUnobserved:
	case existing != o.desired:
		return fmt.Sprintf("The number of routers is changing from %d to %d.", existing, o.desired)
	default:
		return fmt.Sprintf("The spec has changed, and Kubernetes has not processed StatefulSet %s yet.", o.cluster)
	}
	why := o.decision.Message
	if why == "" {
		why = o.unreadyMessage()
	}
	return strings.TrimSpace(fmt.Sprintf("%d of %d routers remain to be replaced. %s", o.outdated, o.desired, why))
}

// podStates returns a podState for each pod that is not terminating. firstReconcile is when this process first reconciled
// the WampCluster, and serves to recognize pods that were created since.
func podStates(pods []corev1.Pod, firstReconcile time.Time) (out []podState) {
	for i := range pods {
		pod := &pods[i]
		if !pod.DeletionTimestamp.IsZero() {
			continue
		}
		text, stuck := podProblem(pod)
		out = append(out, podState{
			name: pod.Name, ip: pod.Status.PodIP, ready: isReady(pod), createdAfterFirstReconcile: pod.CreationTimestamp.After(firstReconcile), problem: text, stuck: stuck,
			node: pod.Spec.NodeName, becameUnready: hasBecomeUnready(pod),
		})
	}
	return out
}

func isReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// hasBecomeUnready reports whether the containers of a pod became unready after the router had started.
func hasBecomeUnready(pod *corev1.Pod) bool {
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.ContainersReady || c.Status != corev1.ConditionFalse {
			continue
		}
		return slices.ContainsFunc(pod.Status.ContainerStatuses, func(router corev1.ContainerStatus) bool {
			running := router.State.Running
			return router.Name == resource.ContainerName && running != nil && c.LastTransitionTime.Sub(running.StartedAt.Time) > gracePeriod
		})
	}
	return false
}

// crashLoopRestarts is the restart count from which a router is reported as crashing even while its container is not in
// CrashLoopBackOff, but has just terminated or is starting again.
const crashLoopRestarts = 3

// backoffResetUptime is how long a container must run before the kubelet resets its restart back-off.
const backoffResetUptime = 10 * time.Minute

// crashesRepeatedly reports whether a container has restarted often, and its last run was short. The restart count alone is
// not enough, because it covers the pod's whole life.
func crashesRepeatedly(c corev1.ContainerStatus) bool {
	last := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
	// A container that could not be started has the start time 1970, or none.
	ranLong := last != nil && last.StartedAt.Unix() > 0 && last.FinishedAt.Sub(last.StartedAt.Time) > backoffResetUptime
	return c.RestartCount >= crashLoopRestarts && !ranLong
}

// podProblem returns a message that explains why a pod does not start, or "" if it is starting normally. stuck is true if
// the problem will not end without a user's action. An unschedulable pod is not stuck, because a node may be added.
func podProblem(pod *corev1.Pod) (text string, stuck bool) {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable {
			return "cannot be scheduled: " + conditions.Sentence(c.Message), false
		}
	}
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name != resource.ContainerName {
			continue
		}
		waiting := c.State.Waiting
		switch {
		case waiting != nil && waiting.Reason == "CrashLoopBackOff", crashesRepeatedly(c) && !hasStarted(c):
			why := ": see its log."
			if last := c.LastTerminationState.Terminated; last != nil {
				why = fmt.Sprintf(" with exit code %d: see its log.", last.ExitCode)
				if last.Reason == oomKilled {
					why = " for lack of memory (OOMKilled): raise the memory in spec.pod.resources."
				}
			}
			return "the router keeps crashing" + why, crashesRepeatedly(c)
		case waiting == nil || slices.Contains(startingReasons, waiting.Reason):
			continue
		case slices.Contains(imagePullReasons, waiting.Reason):
			return fmt.Sprintf("cannot pull the image %s (%s): %s", c.Image, waiting.Reason, conditions.Sentence(waiting.Message)), true
		}
		return waiting.Reason + ": " + conditions.Sentence(waiting.Message), waiting.Reason == "CreateContainerConfigError"
	}
	return sidecarProblem(pod)
}

// Reasons of a container's Waiting state: those of a normal start, and those of an image that cannot be pulled.
var (
	startingReasons  = []string{"", "ContainerCreating", "PodInitializing"}
	imagePullReasons = []string{
		"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
		"ImageInspectError", "RegistryUnavailable", "SignatureValidationFailed",
	}
)

// sidecarProblem returns a message that explains why a container other than the router does not start, or "". An example is
// a sidecar that a service mesh has injected. stuck is true if the problem will not end without a user's action.
func sidecarProblem(pod *corev1.Pod) (text string, stuck bool) {
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		waiting := c.State.Waiting
		switch {
		case c.Name == resource.ContainerName || waiting == nil || slices.Contains(startingReasons, waiting.Reason):
			continue
		case slices.Contains(imagePullReasons, waiting.Reason):
			return fmt.Sprintf("cannot pull the image %s of container %s (%s): %s", c.Image, c.Name, waiting.Reason, conditions.Sentence(waiting.Message)), true
		}
		return fmt.Sprintf("container %s is not running (%s): %s", c.Name, waiting.Reason, conditions.Sentence(waiting.Message)), waiting.Reason == "CreateContainerConfigError"
	}
	return "", false
}

// hasStarted reports whether a container is running and has passed its startup probe.
func hasStarted(c corev1.ContainerStatus) bool {
	return c.State.Waiting == nil && c.State.Terminated == nil && (c.Started == nil || *c.Started)
}

// gracePeriod is how long routers may disagree, or requests to the API server may fail, before the status reports it. Callee
// lists differ briefly after each change, and a failed request often succeeds on retry.
const gracePeriod = 5 * time.Second

func capitalized(text string) string {
	if text == "" {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
