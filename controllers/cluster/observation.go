package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// observation is what the conditions are decided from; nothing in it is read again.
type observation struct {
	cluster string
	desired int32
	pods    []podState
	// outdated is the number of pods of an older template; unobserved says that Kubernetes has not
	// looked at the latest template yet, so that the number is not known.
	outdated   int
	unobserved bool
	// updated is the number of pods of the latest template, and decision what is done about the others.
	updated  int32
	decision decision
	// scaling is what the next step to spec.replicas waits for. It is zero without one.
	scaling decision
	view    routerstate.View
	hash    string
	// disagreement is what routers do not agree about, if that lasts.
	disagreement string
	// waitsLong: a router has been waiting for others for long.
	waitsLong bool
	// split reports that two routers which report to the operator have missed each other for long.
	split bool
	// rotation is the progress of the replacement of the gossip key. It is empty when none is under way.
	// keyMismatch lists the routers whose keys differ from those of the Secret.
	rotation, keyMismatch string
	// files is what is wrong with the listener's certificate or the authorities of clients, without which
	// no pod starts.
	files *conditions.State
	// uncertified is what is still to be done about a certificate that cert-manager issues, or that a new template needs.
	uncertified *conditions.State
	problem     *conditions.State
	// refusal is why Kubernetes makes no pod, in its words, when pods have been missing for a while.
	refusal string
	// rejected is the pod that kubelets reject, or nil.
	rejected *rejectedPod
	// lost names the routers that do not respond and their nodes. It is nil if there are none.
	lost *conditions.State
	// mayServeUnheard reports that the routers which the operator does not hear may be a majority that serves. Their pods
	// do not count as ready.
	mayServeUnheard bool
	// hold is what holds the routers. It is nil if nothing does.
	hold *hold
	// refusedObjects has a warning for each optional object that Kubernetes refuses.
	refusedObjects string
	// memoryShortage describes a recent OOM kill of a router. It is empty without one.
	memoryShortage string
	// paused is spec.paused.
	paused bool
	// last is what the status says of the routers, as long as some of them have still to be heard
	// for the first time: an operator that has just started knows nothing better.
	last map[string]conditions.State
}

// podState is a router pod that is not being deleted.
type podState struct {
	name, ip string
	node     string
	ready    bool
	// fresh: it was made while this operator looked after the cluster.
	fresh bool
	// trouble is why it does not start, as Kubernetes says it; empty when it just takes time.
	trouble string
	// stuck: the trouble does not pass until somebody changes something.
	stuck bool
	// stalled reports that its router was ready, has not been restarted since, and is no longer ready.
	stalled bool
}

// listening reports whether a router that is ready has still to be heard for the first time.
func (o observation) listening() bool {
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

// unheard names the first router that has just started and is ready, and that the operator has still to hear:
// what the status said before it came does not hold for it.
func (o observation) unheard() string {
	for _, p := range o.pods {
		if replica := o.view.Replicas[p.name]; p.fresh && p.ready && replica.State == nil && replica.Trouble == "" {
			return p.name
		}
	}
	return ""
}

// readiness says how many routers are ready.
func (o observation) readiness() string {
	ready := o.ready()
	switch {
	case o.mayServeUnheard && ready == 0:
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

// waiting names the first pod that is not ready, with its trouble if there is one.
func (o observation) waiting() string {
	if o.uncertified != nil {
		return o.uncertified.Message
	}
	if o.lost != nil {
		return cmp.Or(o.minority(), o.lost.Message)
	}
	if o.rejected != nil {
		return o.rejected.message()
	}
	first := ""
	for _, p := range o.pods {
		if p.ready {
			continue
		}
		if unusable(o.files) {
			return o.files.Message
		}
		if p.trouble != "" {
			return "Pod " + p.name + ": " + p.trouble
		}
		if why := o.unjoined(p.name); why != "" {
			return why
		}
		if isInMinority(o.view.Replicas[p.name]) {
			return o.minority()
		}
		if first == "" && p.stalled {
			first = fmt.Sprintf("The router of pod %s fails its readiness probe: check its CPU, its log and node %s.", p.name, p.node)
		}
		if first == "" {
			first = "Pod " + p.name + " is starting: if this persists, see kubectl describe pod and the pod's log."
		}
	}
	if first == "" && int32(len(o.pods)) < o.desired {
		return podsMissing(len(o.pods), int(o.desired), o.cluster, o.refusal)
	}
	return first
}

// podsMissing says that pods are missing, and why if that is known.
func podsMissing(there, wanted int, set, refusal string) string {
	if refusal != "" {
		return fmt.Sprintf("%d of %d pods exist, and Kubernetes cannot create another: %s", there, wanted, sentence(refusal))
	}
	return fmt.Sprintf("%d of %d pods exist: if this persists, see kubectl describe statefulset %s.", there, wanted, set)
}

// warnings is what the first router that has any warns of in what it serves, with the number of lines that
// are left out; empty when none does.
func (o observation) warnings() string {
	for _, pod := range o.pods {
		replica := o.view.Replicas[pod.name]
		if !pod.ready || !replica.Believed || replica.State == nil || replica.State.Documents.Warnings == "" {
			continue
		}
		first, rest, _ := strings.Cut(replica.State.Documents.Warnings, "\n")
		if rest == "" {
			return fmt.Sprintf("%s reports a warning: %s", pod.name, sentence(first))
		}
		return fmt.Sprintf("%s reports %d warnings, the first: %s", pod.name, 2+strings.Count(rest, "\n"), sentence(first))
	}
	return ""
}

// scalingProgress returns the status message of a scaling step, including why a pod is missing or not ready.
func (o observation) scalingProgress() string {
	unready := slices.ContainsFunc(o.pods, func(p podState) bool { return !p.ready })
	if !unready && o.refusal == "" {
		return o.scaling.message
	}
	return strings.TrimSpace(o.scaling.message + " " + o.waiting())
}

// stopping returns the message about the routers beyond spec.replicas.
func (o observation) stopping() string {
	if n := len(o.pods) - int(o.desired); n != 1 {
		return fmt.Sprintf("%d routers remain to be stopped.", n)
	}
	return "1 router remains to be stopped."
}

// replacing says how far the replacement of pods is.
func (o observation) replacing() string {
	switch there := int32(len(o.pods)); {
	case !o.unobserved:
	case there != o.desired:
		return fmt.Sprintf("The number of routers is changing from %d to %d.", there, o.desired)
	default:
		return fmt.Sprintf("The spec has changed, and Kubernetes has not processed StatefulSet %s yet.", o.cluster)
	}
	why := o.decision.message
	if why == "" {
		why = o.waiting()
	}
	return strings.TrimSpace(fmt.Sprintf("%d of %d routers remain to be replaced. %s", o.outdated, o.desired, why))
}

// podStates sorts out the pods of a pass.
func podStates(pods []corev1.Pod, began time.Time) (out []podState) {
	for i := range pods {
		pod := &pods[i]
		if !pod.DeletionTimestamp.IsZero() {
			continue
		}
		text, stuck := trouble(pod)
		out = append(out, podState{
			name: pod.Name, ip: pod.Status.PodIP, ready: isReady(pod), fresh: pod.CreationTimestamp.After(began), trouble: text, stuck: stuck,
			node: pod.Spec.NodeName, stalled: isStalled(pod),
		})
	}
	return out
}

func isReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// isStalled reports whether the containers of a pod became unready after the router had started.
func isStalled(pod *corev1.Pod) bool {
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

// crashes is how often a router was started anew when that is its trouble also while it ends, or starts
// once more.
const crashes = 3

// healthyRun is the length of a run after which the kubelet resets a container's back-off.
const healthyRun = 10 * time.Minute

// crashesRepeatedly reports whether a container has restarted often, and its last run was short. The count alone covers
// the pod's whole life.
func crashesRepeatedly(c corev1.ContainerStatus) bool {
	last := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
	// A container that could not be started has the start time 1970, or none.
	ranLong := last != nil && last.StartedAt.Unix() > 0 && last.FinishedAt.Sub(last.StartedAt.Time) > healthyRun
	return c.RestartCount >= crashes && !ranLong
}

// trouble finds what keeps a pod from starting and needs a person to look at it, and reports whether it
// does not pass by itself: a node that takes the pod may come.
func trouble(pod *corev1.Pod) (text string, stuck bool) {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable {
			return "cannot be scheduled: " + sentence(c.Message), false
		}
	}
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name != resource.ContainerName {
			continue
		}
		waiting := c.State.Waiting
		switch {
		case waiting != nil && waiting.Reason == "CrashLoopBackOff", crashesRepeatedly(c) && !stands(c):
			why := ": see its log."
			if last := c.LastTerminationState.Terminated; last != nil {
				why = fmt.Sprintf(" with exit code %d: see its log.", last.ExitCode)
				if last.Reason == oomKilled {
					why = " for lack of memory (OOMKilled): raise the memory in spec.pod.resources."
				}
			}
			return "the router keeps crashing" + why, crashesRepeatedly(c)
		case waiting == nil || slices.Contains(starting, waiting.Reason):
			continue
		case slices.Contains(imageMissing, waiting.Reason):
			return fmt.Sprintf("cannot pull the image %s (%s): %s", c.Image, waiting.Reason, sentence(waiting.Message)), true
		}
		return waiting.Reason + ": " + sentence(waiting.Message), waiting.Reason == "CreateContainerConfigError"
	}
	return besides(pod)
}

// What a container waits for: its turn, or an image that cannot be had.
var (
	starting     = []string{"", "ContainerCreating", "PodInitializing"}
	imageMissing = []string{
		"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
		"ImageInspectError", "RegistryUnavailable", "SignatureValidationFailed",
	}
)

// besides finds a container that a service mesh, say, has put beside the router, and that does not start.
func besides(pod *corev1.Pod) (text string, stuck bool) {
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		waiting := c.State.Waiting
		switch {
		case c.Name == resource.ContainerName || waiting == nil || slices.Contains(starting, waiting.Reason):
			continue
		case slices.Contains(imageMissing, waiting.Reason):
			return fmt.Sprintf("cannot pull the image %s of container %s (%s): %s", c.Image, c.Name, waiting.Reason, sentence(waiting.Message)), true
		}
		return fmt.Sprintf("container %s is not running (%s): %s", c.Name, waiting.Reason, sentence(waiting.Message)), waiting.Reason == "CreateContainerConfigError"
	}
	return "", false
}

// stands reports whether a container got as far as to have started.
func stands(c corev1.ContainerStatus) bool {
	return c.State.Waiting == nil && c.State.Terminated == nil && (c.Started == nil || *c.Started)
}

// gracePeriod is how long routers may disagree, or requests to the API server fail, before it is said: a list
// that changes is different here and there for a moment, and a request may well succeed the next time.
const gracePeriod = 5 * time.Second

func sentence(text string) string {
	text = strings.TrimRight(strings.TrimSpace(text), ".")
	if text == "" {
		return "see kubectl describe pod."
	}
	const limit = 512
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + " …"
	}
	return text + "."
}

func capitalized(text string) string {
	if text == "" {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
