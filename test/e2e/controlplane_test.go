package e2e

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// operatorPod returns the name of the leading operator's pod.
func (s *testCluster) operatorPod(t *testing.T, ctx context.Context) string {
	t.Helper()
	return s.operatorsReady(t, ctx)[0].Name
}

// operatorPID returns the id that the operator's process has on this machine.
func (s *testCluster) operatorPID(t *testing.T, ctx context.Context) int {
	t.Helper()
	out, err := s.Cluster.Kube(ctx, "pod-pids", demo.OperatorNamespace, s.operatorPod(t, ctx))
	must.Succeed(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(out))
	must.Succeed(t, err)
	return pid
}

// whileStopped runs f while a process is stopped.
func whileStopped(t *testing.T, pid int, f func()) {
	t.Helper()
	must.Succeed(t, syscall.Kill(pid, syscall.SIGSTOP))
	defer func() { must.Succeed(t, syscall.Kill(pid, syscall.SIGCONT)) }()
	f()
}

// operatorKilled kills the operator and the router of the active callee at the same moment.
func operatorKilled(t *testing.T, ctx context.Context, s *testCluster, figure string) {
	s.Step("The operator is killed while a standby takes over")
	operator := s.operatorPod(t, ctx)
	active, others := s.active(t, ctx)
	var lost time.Time
	s.takeover(t, ctx, figure, "com.example.primary", s.routersByPodIP(t, ctx, "realm1", others...), func() time.Time {
		s.kill(t, ctx, demo.OperatorNamespace, operator)
		lost = s.kill(t, ctx, s.namespace, active)
		return lost
	})
	s.eventually(t, ctx, time.Minute, "a status that says what the routers hold", func() (bool, string) { return s.statusMatchesRouters(t, ctx) })
	s.recordDuration(t, operatorStatus, time.Since(lost))
}

// apiOutage is how long the API server is down. It is longer than the operator's leader lease, and shorter than the time after which
// Kubernetes considers the nodes lost.
const apiOutage = 12 * time.Second

// apiServerDown kills the API server, and then kills the router of the active callee.
func apiServerDown(t *testing.T, ctx context.Context, s *testCluster, figure string) {
	s.Step("The API server is down while a standby takes over")
	active, others := s.active(t, ctx)
	before, callers := s.incarnations(t, ctx), s.routersByPodIP(t, ctx, "realm1", others...)
	operator, routers := s.operatorPID(t, ctx), s.routersByPodIP(t, ctx, tokenRealm)
	kube := func(args ...string) {
		t.Helper()
		s.Command("go run ./hack/kube " + strings.Join(args, " "))
		_, err := s.Cluster.Kube(ctx, args...)
		must.Succeed(t, err)
	}
	// Kill the API server instead of stopping it gracefully. A graceful stop removes its address from its Service, and kube-proxy takes
	// up to half a minute to learn the new one, which would distort the measurement.
	kube("stop-component", "-kill", "kube-apiserver")
	stopped, back := time.Now(), false
	t.Cleanup(func() {
		if !back {
			_, _ = s.Cluster.Kube(context.WithoutCancel(ctx), "start-component", "kube-apiserver")
		}
	})
	// The issuer is set only if the token steps have run. They have stopped it, so these logins rely on cached keys.
	if s.tokens.issuer != nil {
		whileStopped(t, operator, func() { s.tokens.expectLogins(t, ctx, s, routers) })
	}
	s.takeover(t, ctx, figure, "com.example.primary", callers, func() time.Time { return s.kill(t, ctx, s.namespace, active) })
	sleep(ctx, time.Until(stopped.Add(apiOutage)))
	kube("start-component", "kube-apiserver")
	back = true
	answers := time.Now()
	s.eventually(t, ctx, time.Minute, "a status that says what the routers hold", func() (bool, string) { return s.statusMatchesRouters(t, ctx) })
	s.recordDuration(t, apiStatus, time.Since(answers))
	// Wait long enough for an unwanted restart of a router to begin.
	sleep(ctx, 5*time.Second)
	s.record(t, apiRestarts, countRestarts(before, s.incarnations(t, ctx), active))
	editAfterOutage(t, ctx, s)
}

// editAfterOutage measures how long an edit takes to reach the routers while the kubelets still back off from a failed API server.
func editAfterOutage(t *testing.T, ctx context.Context, s *testCluster) {
	begin := time.Now()
	s.Command("kubectl apply …")
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(`
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: after-outage}
spec: {clusterRef: {name: %s}, realm: realm1, uri: com.example.after_outage, invoke: roundrobin}
`, s.cluster)))
	s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=2m", "wampprocedure/after-outage")
	s.recordDuration(t, apiEdit, time.Since(begin))
	s.do(t, ctx, "delete", "wampprocedure/after-outage", "--timeout=15s")
}
