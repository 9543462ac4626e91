package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// maxAttempts limits how often a client is started in order to get a connection to a given node through the Service.
const maxAttempts = 25

// nodeDiesBehindService powers off a node in the worst case: it has a router, the leading operator, and the sessions of the active
// callee, its standby and a caller in each language. All clients are the shipped examples, and know only the address of the Service.
// Their WampCluster needs a majority, so two routers are on the surviving node.
func nodeDiesBehindService(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A node dies with a router, both callees' sessions and the leading operator")
	doomed, _ := s.spread(t, ctx, 1)
	s.leaderOn(t, ctx, secondNode)
	s.endpoints(t, ctx, 3)
	for i, instance := range []string{"active", "standby"} {
		s.startServiceAt(t, ctx, instance, i+1, doomed)
	}
	var callers []*exampleProgram
	for _, language := range exampleLanguages {
		callers = append(callers, s.startCallersUntilAt(t, ctx, language, doomed)...)
	}
	before := s.incarnations(t, ctx)

	started := false
	startNode := func() {
		_, err := s.Cluster.Kube(context.WithoutCancel(ctx), "start-node", secondNode)
		must.Succeed(t, err)
		started = true
	}
	t.Cleanup(func() {
		if !started {
			startNode()
		}
	})
	s.Command("go run ./hack/kube kill-node " + secondNode)
	died := time.Now()
	_, err := s.Cluster.Kube(ctx, "kill-node", secondNode)
	must.Succeed(t, err)
	dead := time.Now()
	s.endpoints(t, ctx, 2)
	s.recordDuration(t, serviceEndpoints, time.Since(died))
	// Ignore the first second, in which a result that was already in flight may arrive.
	s.awaitAnswers(t, ctx, dead.Add(time.Second), callers...)
	s.eventually(t, ctx, time.Minute, "a status that names the node", func() (bool, string) {
		var cluster v1alpha1.WampCluster
		s.get(t, ctx, "wampcluster/"+s.cluster, &cluster)
		ready := meta.FindStatusCondition(cluster.Status.Conditions, v1alpha1.ConditionReady)
		return ready.Reason == "RouterLost" && strings.Contains(ready.Message, "on node "+secondNode), ready.Reason + ": " + ready.Message
	})
	s.recordDuration(t, serviceStatus, time.Since(died))
	var longest time.Duration
	for _, caller := range callers {
		silence := caller.longestSilence(died)
		s.Say("%s: no answer for %s", caller.name, silence.Round(time.Millisecond))
		longest = max(longest, silence)
	}
	s.recordDuration(t, serviceAnswer, longest)
	s.record(t, serviceFailed, failedCalls(t, died, callers))

	s.Command("go run ./hack/kube start-node " + secondNode)
	startNode()
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	s.endpoints(t, ctx, 3)
	if n := countRestarts(before, s.incarnations(t, ctx), doomed...); n != 0 {
		t.Errorf("%v routers of the other node were restarted, want 0", n)
	}
	s.operatorsReady(t, ctx)
}

// endpoints waits until the client Service has n ready endpoints.
func (s *testCluster) endpoints(t *testing.T, ctx context.Context, n int) {
	t.Helper()
	s.eventually(t, ctx, time.Minute, fmt.Sprintf("%d routers in the Service", n), func() (bool, string) {
		ready := s.kubectl(t, ctx, "get", "endpointslices", "-l", "kubernetes.io/service-name="+s.cluster,
			"-o", "jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}")
		return len(strings.Fields(ready)) == n, ready
	})
}

// startServiceAt starts the Go example's service as the nth callee, and restarts it until the Service connects it to one of the given
// routers.
func (s *testCluster) startServiceAt(t *testing.T, ctx context.Context, instance string, nth int, routers []string) {
	t.Helper()
	for range maxAttempts {
		service := s.startExample(t, ctx, "go", "service", instance)
		if slices.Contains(routers, s.exampleCallees(t, ctx, nth)[nth-1].Replica) {
			return
		}
		service.stop()
		s.exampleCallees(t, ctx, nth-1)
	}
	t.Fatalf("the Service never connected %s to one of %v", instance, routers)
}

// startCallersUntilAt starts callers until the Service connects one of them to one of the given routers, and returns all callers.
func (s *testCluster) startCallersUntilAt(t *testing.T, ctx context.Context, language string, routers []string) []*exampleProgram {
	t.Helper()
	var callers []*exampleProgram
	before := s.sessions(t, ctx, routers...)
	for i := range maxAttempts {
		callers = append(callers, s.startCaller(t, ctx, language, fmt.Sprintf("%s-caller-%d", language, i)))
		if s.sessions(t, ctx, routers...) > before {
			return callers
		}
	}
	t.Fatalf("the Service never connected a caller in %s to one of %v", language, routers)
	return nil
}
