package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// outOfService is the taint that tells Kubernetes that a node's pods are gone, so that a StatefulSet recreates them elsewhere.
const outOfService = "node.kubernetes.io/out-of-service"

// nodeKilled simulates a node's power failure: all its processes end, and it sends no more packets. Its router is replaced on the other
// node, and then the node boots again.
func nodeKilled(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A node loses its power, under load")
	s.leaderOn(t, ctx, firstNode)
	there, here := s.spread(t, ctx, 1)
	const procedure = "com.example.powerless"
	s.standby(t, ctx, procedure, there[0], here[0])
	var routers []load.Router
	for _, p := range s.pods(t, ctx) {
		if p.Spec.NodeName != secondNode {
			routers = append(routers, load.Router{Name: p.Name, Address: clientPort(p.Status.PodIP)})
		}
	}
	calls := s.trafficAt(t, ctx, routers, nil)
	kube := func(args ...string) {
		t.Helper()
		s.Command("go run ./hack/kube " + args[0] + " " + args[1])
		_, err := s.Cluster.Kube(context.WithoutCancel(ctx), args...)
		must.Succeed(t, err)
	}
	node := func(args ...string) {
		t.Helper()
		_, err := s.Cluster.Kubectl(context.WithoutCancel(ctx), args...)
		must.Succeed(t, err)
	}
	dead, tainted := false, false
	t.Cleanup(func() {
		if dead {
			kube("start-node", secondNode)
		}
		if tainted {
			node("taint", "node", secondNode, outOfService+"-")
		}
	})
	s.takeover(t, ctx, powerTakeover, procedure, s.routersByPodIP(t, ctx, "realm1", here...), func() time.Time {
		at := time.Now()
		dead = true
		kube("kill-node", secondNode)
		return at
	})
	s.awaitNodeLost(t, ctx)

	tainted = true
	begin := time.Now()
	s.Command("kubectl taint node " + secondNode + " " + outOfService + "=nodeshutdown:NoExecute")
	node("taint", "node", secondNode, outOfService+"=nodeshutdown:NoExecute")
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	s.recordDuration(t, powerReplaced, time.Since(begin))
	calls.end(t, ctx, powerFailed)
	for _, p := range s.pods(t, ctx) {
		if p.Spec.NodeName == secondNode {
			t.Errorf("%s is on the node that is gone", p.Name)
		}
	}

	before := s.incarnations(t, ctx)
	kube("start-node", secondNode)
	dead = false
	s.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=60s", "node/"+secondNode)
	node("taint", "node", secondNode, outOfService+"-")
	tainted = false
	s.operatorsReady(t, ctx)
	s.awaitHealthy(t, ctx, 3, time.Minute)
	if n := countRestarts(before, s.incarnations(t, ctx)); n != 0 {
		t.Errorf("%v routers were restarted when the node was back, want 0", n)
	}
	s.awaitDemoCallees(t, ctx)
}
