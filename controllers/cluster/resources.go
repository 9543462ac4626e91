package cluster

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// Reasons of the condition ResourcesSufficient.
const (
	// ReasonNoShortage has these uses:
	//   - WampCluster ResourcesSufficient: no router is short of CPU or memory.
	ReasonNoShortage = "NoShortage"
	// ReasonCPULimitTooLow has these uses:
	//   - WampCluster ResourcesSufficient: in the last ten minutes, a router's CPU limit has delayed its heartbeats. Raise or
	//     remove `spec.pod.resources.limits.cpu`.
	ReasonCPULimitTooLow = "CPULimitTooLow"
	// reasonOutOfMemory has these uses:
	//   - WampCluster ResourcesSufficient: a router was OOM-killed in the last ten minutes. Raise the memory limit in the message,
	//     or lower `spec.limits.connections`. See docs/limits.md#size-the-routers.
	reasonOutOfMemory = "OutOfMemory"
)

// oomKilled is the termination reason of a container that the kernel has killed for lack of memory.
const oomKilled = "OOMKilled"

// oomReportTime is how long the status reports an OOM kill. Routers report a CPU shortage for the same duration.
const oomReportTime = 10 * time.Minute

// resourcesSufficient returns the ResourcesSufficient condition, which is False if a router was recently OOM-killed or lacks
// the CPU time for its heartbeats. It does not affect Ready, because such routers still serve, although they may fail under
// load.
func resourcesSufficient(o observation) conditions.State {
	if o.memoryShortage != "" {
		return conditions.False(reasonOutOfMemory, o.memoryShortage)
	}
	for _, pod := range o.pods {
		state := o.view.Replicas[pod.name].State
		if state != nil && state.CPUShortage != "" {
			return conditions.False(ReasonCPULimitTooLow, fmt.Sprintf(
				"Router %s: %s Other routers may drop it as lost: raise or remove spec.pod.resources.limits.cpu.", pod.name, conditions.Sentence(state.CPUShortage)))
		}
	}
	last, kept := o.previous[v1alpha1.ConditionResourcesSufficient]
	if kept && last.Reason != reasonOutOfMemory {
		return last
	}
	return conditions.True(ReasonNoShortage, "No router was OOM-killed recently, or reports that its CPU limit delays its heartbeats.")
}

// memoryShortage returns the status message about a router that was OOM-killed within oomReportTime, or "". It schedules a
// reconcile for when the message expires.
func memoryShortage(s *scope) string {
	for i := range s.pods {
		pod := &s.pods[i]
		remaining := lastOOMKill(pod).Add(oomReportTime).Sub(s.now)
		if remaining > 0 {
			s.requeueAfter(remaining)
			return oomMessage(pod)
		}
	}
	return ""
}

// lastOOMKill returns when the router of a pod was OOM-killed. It is zero if the pod's status shows no such kill.
func lastOOMKill(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.ContainerStatuses {
		for _, end := range []*corev1.ContainerStateTerminated{c.State.Terminated, c.LastTerminationState.Terminated} {
			if c.Name == resource.ContainerName && end != nil && end.Reason == oomKilled {
				return end.FinishedAt.Time
			}
		}
	}
	return time.Time{}
}

// oomMessage returns the status message, with a remedy, for an OOM-killed router. It takes the memory limit from the pod,
// not the spec, because a LimitRange may have set it.
func oomMessage(pod *corev1.Pod) string {
	for _, c := range pod.Spec.Containers {
		if limit := c.Resources.Limits.Memory(); c.Name == resource.ContainerName && !limit.IsZero() {
			return fmt.Sprintf("Router %s was OOM-killed with a memory limit of %s: raise spec.pod.resources.limits.memory, or lower spec.limits.connections.",
				pod.Name, limit)
		}
	}
	return fmt.Sprintf("Router %s was OOM-killed without a memory limit, so its node ran out of memory: raise spec.pod.resources.requests.memory.", pod.Name)
}
