package kube

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// explainExits updates c.Errors for each router that did not respond because its container has exited: it replaces the
// port-forward error with the container's exit status.
func explainExits(c *routers.Cluster) {
	for i := range c.Pods {
		pod := &c.Pods[i]
		if exit := describeExit(pod); exit != "" && c.Errors[pod.Name] != "" {
			c.Errors[pod.Name] = fmt.Sprintf("the container %s: see kubectl logs -n %s %s", exit, pod.Namespace, pod.Name)
		}
	}
}

// describeExit returns how the router's container has ended, or "" if it has not.
func describeExit(pod *corev1.Pod) string {
	for _, c := range pod.Status.ContainerStatuses {
		last := c.LastTerminationState.Terminated
		switch {
		case c.Name != resource.ContainerName:
		case c.State.Terminated != nil:
			return fmt.Sprintf("has exited with code %d (%s)", c.State.Terminated.ExitCode, c.State.Terminated.Reason)
		case c.State.Waiting != nil && c.State.Waiting.Reason == "CrashLoopBackOff" && last != nil:
			return fmt.Sprintf("keeps exiting, last with code %d (%s)", last.ExitCode, last.Reason)
		}
	}
	return ""
}
