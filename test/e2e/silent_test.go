package e2e

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

const silentProcedure = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: silent}
spec: {clusterRef: {name: %s}, realm: realm1, uri: com.example.silent, invoke: first, enforcement: Override, idempotent: true}
`

const silentPod = `
apiVersion: v1
kind: Pod
metadata: {name: silent}
spec:
  nodeName: %s
  terminationGracePeriodSeconds: 2
  containers:
  - name: callee
    image: %s
    imagePullPolicy: IfNotPresent
    args: [work, com.example.silent]
    env:
    - {name: WAMP_ROUTERS, value: silent}
    - {name: WAMP_ADDRESS, value: "%s?instance=%%s"}
    - {name: WAMP_REALM, value: realm1}
`

// calleeNodeLost cuts the network of the active callee's node for a few seconds. The callee's router is on the other node,
// and the procedure does not set spec.failover.
func calleeNodeLost(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The node of a callee is lost, and its router stays")
	const procedure = "com.example.silent"
	_, here := s.spread(t, ctx, 1)
	routers := s.routersByPodIP(t, ctx, "realm1", here...)
	link := func(state string) {
		t.Helper()
		_, err := s.Cluster.Kube(context.WithoutCancel(ctx), "enter", "ip", "link", "set", secondNode, state)
		must.Succeed(t, err)
	}
	t.Cleanup(func() {
		link("up")
		s.kubectl(t, context.WithoutCancel(ctx), "delete", "pod/silent", "wampprocedure/silent", "--ignore-not-found", "--timeout=60s")
	})
	await := func(what string) {
		t.Helper()
		s.kubectl(t, ctx, "wait", "--for="+what, "--timeout=60s", "wampprocedure/silent")
	}
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(silentProcedure, s.cluster)))
	// A kubelet that was cut off in the previous step may need its full sync period to update the snapshot.
	s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=2m", "wampprocedure/silent")
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(silentPod, secondNode, s.Images.Demo(), routers.URL(here[0]))))
	await("jsonpath={.status.activeInstance}=silent")
	s.runCallees(t, ctx, routers, []app.Callee{{
		Name: "standby", Router: here[1], Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{{URI: procedure, Invoke: "first"}},
	}}, "beside the pod")

	s.Command("go run ./hack/kube enter ip link set " + secondNode + " down")
	taken := s.takeover(t, ctx, calleeNodeTakeover, procedure, routers, func() time.Time {
		link("down")
		return time.Now()
	})
	link("up")
	if taken.Standby != "standby" || taken.Failed() > 0 {
		t.Errorf("%s took over with the call errors %v, want standby and no errors", taken.Standby, taken.Errors)
	}
	s.eventually(t, ctx, time.Minute, "an event with the cause of the take-over", func() (bool, string) {
		events := s.kubectl(t, ctx, "get", "events", "--field-selector=involvedObject.name=silent,reason=ActiveCalleeChanged")
		return strings.Contains(events, "from silent to") && strings.Contains(events, "(Unreachable)"), events
	})
	// The first callee becomes active again, because it has kept its session and its position in the list.
	await("jsonpath={.status.activeInstance}=silent")
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.awaitDemoCallees(t, ctx)
}
