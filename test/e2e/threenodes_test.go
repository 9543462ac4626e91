package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

var threeNodes = []string{firstNode, secondNode, "node3"}

// onThreeNodes runs the steps that need one node for each router. They run late, because they replace the Kubernetes cluster.
func onThreeNodes(t *testing.T, h *harness) {
	started := false
	start := func(t *testing.T, ctx context.Context) *testCluster {
		if !started {
			started = true
			_, err := h.Cluster.Kube(ctx, "down")
			must.Succeed(t, err)
			h.Cluster.Nodes = len(threeNodes)
			h.examplesApplied = false
			must.Succeed(t, h.Prepare(ctx))
			must.Succeed(t, h.Install(ctx))
		}
		return h.exampleCluster(t, ctx)
	}
	// Remove the three-node cluster afterwards, because the next test run expects two nodes.
	t.Cleanup(func() {
		if started {
			_, err := h.Cluster.Kube(context.WithoutCancel(t.Context()), "down")
			must.Succeed(t, err)
		}
	})
	h.localStep(t, "Three nodes scale under the shop", func(t *testing.T, ctx context.Context) { shopScales(t, ctx, start(t, ctx).harness) })
	h.localStep(t, "Three nodes lose their pod network in turn", func(t *testing.T, ctx context.Context) { eachPodNetworkFails(t, ctx, start(t, ctx)) })
	h.localStep(t, "Three nodes grow while one is lost", func(t *testing.T, ctx context.Context) { growWhileLost(t, ctx, start(t, ctx)) })
	h.localStep(t, "Three nodes are drained and one dies", func(t *testing.T, ctx context.Context) { drainAllThenKill(t, ctx, start(t, ctx)) })
	h.localStep(t, "Three nodes roll under many declarations", func(t *testing.T, ctx context.Context) { rollManyDeclarations(t, ctx, start(t, ctx)) })
}

// drainAllThenKill drains each node in turn, as an upgrade of Kubernetes does, which leaves two routers on one node. Once
// the operator has spread the routers again, the test kills the node with the most routers.
func drainAllThenKill(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("Each of three nodes is drained, and then the one with the most routers dies")
	for i, instance := range []string{"active", "standby"} {
		s.startExample(t, ctx, "go", "service", instance)
		s.exampleCallees(t, ctx, i+1)
	}
	var callers []*exampleProgram
	for i := range 6 {
		callers = append(callers, s.startCaller(t, ctx, "go", fmt.Sprint("caller-", i)))
	}
	for _, node := range threeNodes {
		s.do(t, ctx, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s")
		s.awaitHealthy(t, ctx, 3, time.Minute)
		s.do(t, ctx, "uncordon", node)
	}
	began := time.Now()
	s.do(t, ctx, "wait", "--for=condition=Redundant", "--timeout=150s", "wampcluster/"+s.cluster)
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.recordDuration(t, placementTime, time.Since(began))
	s.exampleCallees(t, ctx, 2)
	s.awaitAnswers(t, ctx, time.Now(), callers...)

	routers := map[string]int{}
	for _, pod := range s.pods(t, ctx) {
		routers[pod.Spec.NodeName]++
	}
	if len(routers) != 3 {
		t.Errorf("routers per node = %v, want one on each of 3 nodes", routers)
	}
	// The first node has the route to this machine, so it cannot be killed.
	doomed := slices.MaxFunc(threeNodes[1:], func(a, b string) int { return routers[a] - routers[b] })
	s.Command("go run ./hack/kube kill-node " + doomed)
	died := time.Now()
	_, err := s.Cluster.Kube(ctx, "kill-node", doomed)
	must.Succeed(t, err)
	s.endpoints(t, ctx, 2)
	s.awaitAnswers(t, ctx, time.Now().Add(time.Second), callers...)
	var longest time.Duration
	for _, caller := range callers {
		longest = max(longest, caller.longestSilence(died))
	}
	s.recordDuration(t, placementAnswer, longest)

	_, err = s.Cluster.Kube(ctx, "start-node", doomed)
	must.Succeed(t, err)
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
}

// growWhileLost adds two routers to a cluster with partitionPolicy Majority, one of whose three routers is lost.
func growWhileLost(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("3 to 5 routers while a node is lost")
	s.do(t, ctx, "wait", "--for=condition=Redundant", "--timeout=150s", "wampcluster/"+s.cluster)
	s.awaitHealthy(t, ctx, 3, time.Minute)
	doomed := threeNodes[2]
	// Cordon the node at once. Kubernetes would take 50 s to stop scheduling pods on a dead node.
	s.do(t, ctx, "cordon", doomed)
	s.Command("go run ./hack/kube kill-node " + doomed)
	_, err := s.Cluster.Kube(ctx, "kill-node", doomed)
	must.Succeed(t, err)
	s.endpoints(t, ctx, 2)
	s.startExample(t, ctx, "go", "service", "active")
	caller := s.startCaller(t, ctx, "go", "caller")
	term := func() string {
		return s.kubectl(t, ctx, "get", "wampservices", "-o", "jsonpath={.items[*].status.term}")
	}
	var before string
	s.eventually(t, ctx, time.Minute, "a term in the status", func() (bool, string) {
		before = term()
		return before != "", before
	})

	s.do(t, ctx, "scale", "wampcluster/"+s.cluster, "--replicas=5")
	s.eventually(t, ctx, 2*time.Minute, "four ready routers that count five", func() (bool, string) {
		seen := s.kubectl(t, ctx, "get", "wampcluster", s.cluster, "-o", `jsonpath={.status.readyReplicas} {.status.conditions[?(@.type=="Progressing")].message}`)
		return strings.HasPrefix(seen, "4 Unreachable"), seen
	})
	s.awaitAnswers(t, ctx, time.Now(), caller)
	if after := term(); after != before {
		t.Errorf("the active instance has lost its majority: its term was %s, and is %s", before, after)
	}

	_, err = s.Cluster.Kube(ctx, "start-node", doomed)
	must.Succeed(t, err)
	s.do(t, ctx, "uncordon", doomed)
	s.awaitHealthy(t, ctx, 5, 2*time.Minute)
	s.do(t, ctx, "scale", "wampcluster/"+s.cluster, "--replicas=3")
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
}

const (
	manyServices   = 500
	manyProcedures = 2000
)

// manyDeclarations returns a manifest with a realm and many services and procedures, and one callable URI for each service
// and procedure.
func manyDeclarations() (manifest string, uris []string) {
	const document = "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {name: many-%d}, spec: {clusterRef: {name: example}, realm: many, %s}}\n"
	var out strings.Builder
	fmt.Fprintf(&out, document, "WampRealm", 0, "anonymous: {role: all}, roles: [{name: all, permissions: [{uri: many., match: prefix, allow: [call, register]}]}]")
	for i := range manyServices {
		uris = append(uris, fmt.Sprintf("many.service%d.run", i))
		fmt.Fprintf(&out, document, "WampService", i, fmt.Sprintf("procedures: [{uri: many.service%d., match: prefix}]", i))
	}
	for i := range manyProcedures {
		uris = append(uris, fmt.Sprint("many.procedure", i))
		fmt.Fprintf(&out, document, "WampProcedure", i, fmt.Sprintf("uri: many.procedure%d, invoke: roundrobin, hold: 10s", i))
	}
	return out.String(), uris
}

// rollManyDeclarations restarts the routers while two callees serve all declarations, and callers call each in turn.
func rollManyDeclarations(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step(fmt.Sprintf("The routers restart under %d WampServices and %d WampProcedures", manyServices, manyProcedures))
	manifest, uris := manyDeclarations()
	create := s.Cluster.Command(ctx, "kubectl", "create", "-n", s.namespace, "-f", "-")
	create.Stdin = strings.NewReader(manifest)
	out, err := create.CombinedOutput()
	if err != nil {
		t.Fatalf("creating the declarations: %v\n%.2000s", err, out)
	}
	s.eventually(t, ctx, 3*time.Minute, "routers that serve all declarations", func() (bool, string) {
		seen := s.kubectl(t, ctx, "get", "wampcluster", s.cluster, "-o", "jsonpath={.status.services} {.status.procedures} {.status.programmedReplicas}")
		var services, procedures, programmed int
		_, _ = fmt.Sscan(seen, &services, &procedures, &programmed)
		return services >= manyServices && procedures >= manyProcedures && programmed == 3, seen
	})
	dial := func(instance string) *client.Client {
		c, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + s.service(t, ctx) + "/ws"}, Realm: "many", Instance: instance})
		must.Succeed(t, err)
		t.Cleanup(c.Close)
		return c
	}
	for _, instance := range []string{"one", "two"} {
		callee := dial(instance)
		answer := func(context.Context, *client.Invocation) (any, error) { return instance, nil }
		for i, uri := range uris {
			invoke := "roundrobin"
			if i < manyServices {
				invoke = "first"
			}
			_, err := callee.Register(ctx, uri, answer, client.Options{"invoke": invoke})
			must.Succeed(t, err)
		}
	}

	var calls, failed atomic.Int64
	var callers sync.WaitGroup
	calling, stop := context.WithCancel(ctx)
	defer callers.Wait()
	defer stop()
	for range 3 {
		caller := dial("")
		callers.Go(func() {
			for calling.Err() == nil {
				// Step through the URIs with a prime stride, so that consecutive calls mix services and procedures.
				uri := uris[int(calls.Add(1))*499%len(uris)]
				_, err := caller.Call(ctx, uri)
				if err != nil && failed.Add(1) <= 20 {
					t.Logf("%s: %v", uri, err)
				}
				sleep(calling, 10*time.Millisecond)
			}
		})
	}
	before := s.incarnations(t, ctx)
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"pod":{"annotations":{"restart":"1"}}}}`)
	s.eventually(t, ctx, 3*time.Minute, "three new routers", func() (bool, string) {
		n := countRestarts(before, s.incarnations(t, ctx))
		return n == 3, fmt.Sprint(n, " are replaced")
	})
	s.awaitHealthy(t, ctx, 3, time.Minute)
	stop()
	callers.Wait()
	s.Say("%d calls", calls.Load())
	s.record(t, manyFailed, float64(failed.Load()))
	if calls.Load() < trafficLeast {
		t.Errorf("there were only %d calls, want %d or more", calls.Load(), trafficLeast)
	}
}
