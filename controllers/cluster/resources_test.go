package cluster

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOnlyARecentOOMKillOfARouterIsAShortage(t *testing.T) {
	now := time.Unix(1e9, 0)
	ended := func(reason string, ago time.Duration) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: reason, FinishedAt: metav1.NewTime(now.Add(-ago))}}
	}
	for name, test := range map[string]struct {
		status corev1.ContainerStatus
		want   bool
	}{
		"the router never exited":      {corev1.ContainerStatus{Name: "router"}, false},
		"an OOM kill nine minutes ago": {corev1.ContainerStatus{Name: "router", LastTerminationState: ended(oomKilled, 9*time.Minute)}, true},
		"an old and a new OOM kill":    {corev1.ContainerStatus{Name: "router", State: ended(oomKilled, 0), LastTerminationState: ended(oomKilled, time.Hour)}, true},
		"an OOM kill ten minutes ago":  {corev1.ContainerStatus{Name: "router", LastTerminationState: ended(oomKilled, 10*time.Minute)}, false},
		"a crash without an OOM kill":  {corev1.ContainerStatus{Name: "router", LastTerminationState: ended("Error", 0)}, false},
		"an OOM kill of a sidecar":     {corev1.ContainerStatus{Name: "proxy", LastTerminationState: ended(oomKilled, 0)}, false},
	} {
		pod := corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{test.status}}}
		message := memoryShortage(&scope{now: now, pods: []corev1.Pod{{}, pod}})
		if strings.Contains(message, "without a memory limit") != test.want {
			t.Errorf("%s: the message is %q, want a shortage: %t", name, message, test.want)
		}
	}
}
