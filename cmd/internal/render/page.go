package render

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

// Problems returns a WampCluster's unhealthy conditions for the web UI, the most important first, followed by any reasons
// why the data is stale or incomplete. It omits the problems that routers report.
func Problems(c *routers.Cluster, now time.Time) []ui.Problem {
	var out []ui.Problem
	for _, condition := range unhealthyConditions(c.Object.Status.Conditions) {
		out = append(out, ui.Problem{Title: condition.Type + "=" + condition.Status + " (" + condition.Reason + ")", Text: condition.Message, Since: condition.Since})
	}
	for _, text := range stalenessWarnings(c, c.Replicas(), now) {
		out = append(out, ui.Problem{Title: "Not current", Text: text})
	}
	if c.IncompleteReason != "" {
		out = append(out, ui.Problem{Title: "Not complete", Text: c.IncompleteReason + "."})
	}
	return out
}

// Declarations returns the declared procedures of a cluster.
func Declarations(c *routers.Cluster) []ui.Declaration {
	var out []ui.Declaration
	for _, p := range declarations(c) {
		d := ui.NewDeclaration(p)
		d.Note = unmetCondition(p, v1alpha1.ConditionAccepted, v1alpha1.ConditionProgrammed, v1alpha1.ConditionRedundant)
		out = append(out, d)
	}
	return out
}

// NotRunningReason returns why a router pod is not running, such as "CrashLoopBackOff", or "" if it is running.
func NotRunningReason(pod *corev1.Pod) string {
	switch state := podState(pod); state {
	case "ready", "not ready":
		return ""
	default:
		return state
	}
}
