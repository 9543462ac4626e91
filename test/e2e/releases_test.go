package e2e

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const exampleDeployment = "deployment/greeter-service"

// releases rolls out two versions of the Go example's Deployment while the callers of all examples run. The first version
// never registers, and the second registers only after 15 s.
func releases(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A release of the callees that never registers")
	manifest, err := os.ReadFile(filepath.Join(s.Cluster.Repo, "examples/go/deployment.yaml"))
	must.Succeed(t, err)
	// Adjust the paths, because hack/images installs programs in a different directory than the example's Dockerfile.
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, strings.ReplaceAll(string(manifest), "/app/", "/usr/local/bin/")))
	s.kubectl(t, ctx, "rollout", "status", exampleDeployment, "--timeout=90s")
	working := instances(s.exampleCallees(t, ctx, 2))
	var callers []*exampleProgram
	for _, language := range exampleLanguages {
		callers = append(callers, s.startCaller(t, ctx, language, language+"-caller"))
	}

	began := time.Now()
	s.do(t, ctx, "set", "env", exampleDeployment, "WAMP_REALM=relam1")
	broken := func(p corev1.Pod) bool {
		return !slices.Contains(working, p.Name) && p.Status.Phase == corev1.PodRunning
	}
	s.eventually(t, ctx, time.Minute, "a running pod of the broken release", func() (bool, string) {
		return slices.ContainsFunc(s.servicePods(t, ctx), broken), ""
	})
	// Without the readiness gate, the broken rollout would complete within this time.
	sleep(ctx, 5*time.Second)
	for _, pod := range s.servicePods(t, ctx) {
		if ready(&pod) != slices.Contains(working, pod.Name) {
			t.Errorf("pod %s has Ready=%v, want only the old pods %v to be ready", pod.Name, ready(&pod), working)
		}
	}
	if now := instances(s.exampleCallees(t, ctx, 2)); !slices.Equal(now, working) {
		t.Errorf("callees = %v, want the unchanged %v", now, working)
	}
	s.Good("the rollout has stopped, and %v still serve", working)

	s.Step("A release of the callees that takes 15 s to start")
	s.do(t, ctx, "patch", exampleDeployment, "-p", `{"spec":{"template":{"spec":{"containers":[{"name":"service",`+
		`"command":["/usr/local/bin/slow-start","15s","/usr/local/bin/service"],"env":[{"name":"WAMP_REALM","value":"realm1"}]}]}}}}`)
	s.do(t, ctx, "rollout", "status", exampleDeployment, "--timeout=2m")
	s.eventually(t, ctx, time.Minute, "only the pods of the new release", func() (bool, string) {
		return len(s.servicePods(t, ctx)) == 2, ""
	})
	s.awaitAnswers(t, ctx, time.Now(), callers...)
	changes := 0
	for _, caller := range callers {
		active := caller.activeInstances(began)
		s.Say("%s was answered by %v", caller.name, active)
		if slices.Contains(working, active[len(active)-1]) {
			t.Errorf("%s is still answered by the old release", caller.name)
		}
		changes = max(changes, len(active)-1)
	}
	s.record(t, releaseChanges, float64(changes))
	s.record(t, releaseFailed, failedCalls(t, began, callers))

	for _, caller := range callers {
		caller.stop()
	}
	s.kubectl(t, ctx, "delete", "-f", "examples/go/deployment.yaml", "--cascade=foreground", "--timeout=60s")
}

// servicePods returns the pods of the example's service, also those that are being deleted.
func (s *testCluster) servicePods(t *testing.T, ctx context.Context) []corev1.Pod {
	t.Helper()
	var list corev1.PodList
	must.Succeed(t, json.Unmarshal([]byte(s.kubectl(t, ctx, "get", "pods", "-l", "app=greeter-service", "-o", "json")), &list))
	return list.Items
}

func instances(callees []v1alpha1.RouterCalleeState) []string {
	var names []string
	for _, callee := range callees {
		names = append(names, callee.Instance)
	}
	return names
}
