package e2e

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// firstNode has the route to this machine, and runs the demonstration's pod. secondNode is the node that the tests cut off and drain.
const firstNode, secondNode = "node1", "node2"

// spread moves router pods until want of them are on the second node. It returns the routers on that node and the other routers.
func (s *testCluster) spread(t *testing.T, ctx context.Context, want int) (there, here []string) {
	t.Helper()
	move := func(pod, from string) {
		t.Helper()
		_, err := s.Cluster.Kubectl(ctx, "cordon", from)
		must.Succeed(t, err)
		s.kubectl(t, ctx, "delete", "pod", pod, "--timeout=60s")
		s.awaitHealthy(t, ctx, 3, time.Minute)
		_, err = s.Cluster.Kubectl(ctx, "uncordon", from)
		must.Succeed(t, err)
	}
	for {
		there, here = nil, nil
		for _, p := range s.pods(t, ctx) {
			if p.Spec.NodeName == secondNode {
				there = append(there, p.Name)
			} else {
				here = append(here, p.Name)
			}
		}
		switch {
		case len(there) < want:
			move(here[0], firstNode)
		case len(there) > want:
			move(there[0], secondNode)
		default:
			return there, here
		}
	}
}

// nodeLost cuts a node's network, so that all its pods fall silent at once, without a TCP reset.
func nodeLost(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A node is lost")
	s.leaderOn(t, ctx, secondNode)
	there, here := s.spread(t, ctx, 1)
	const procedure = "com.example.elsewhere"
	s.standby(t, ctx, procedure, there[0], here[0])
	link := func(state string) {
		t.Helper()
		s.Command("go run ./hack/kube enter ip link set " + secondNode + " " + state)
		_, err := s.Cluster.Kube(context.WithoutCancel(ctx), "enter", "ip", "link", "set", secondNode, state)
		must.Succeed(t, err)
	}
	down := false
	t.Cleanup(func() {
		if down {
			link("up")
		}
	})
	callers := s.routersByPodIP(t, ctx, "realm1", here...)
	s.takeover(t, ctx, nodeTakeover, procedure, callers, func() time.Time {
		at := time.Now()
		link("down")
		down = true
		return at
	})

	// After a while Kubernetes marks the node and its routers as not ready. The operator on the other node reports this once it has
	// become the leader.
	s.awaitNodeLost(t, ctx)
	link("up")
	down = false
	begin := time.Now()
	// First wait for the routers to agree, which does not depend on Kubernetes. Then wait for Kubernetes to notice.
	s.eventually(t, ctx, time.Minute, "routers that agree after the node is back", func() (bool, string) {
		states, err := s.states(ctx)
		if err != nil {
			return false, err.Error()
		}
		seen := disagree(states, 3)
		return seen == "", seen
	})
	s.recordDuration(t, nodeWhole, time.Since(begin))
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.operatorsReady(t, ctx)
	s.awaitDemoCallees(t, ctx)
}

// standby registers two callees of a procedure with the policy first. lost names the active callee's router, and kept the standby's.
func (s *testCluster) standby(t *testing.T, ctx context.Context, procedure, lost, kept string) {
	t.Helper()
	var all []app.Callee
	for _, c := range []struct{ name, router string }{{"lost", lost}, {"kept", kept}} {
		all = append(all, app.Callee{Name: c.name, Router: c.router, Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{{URI: procedure, Invoke: "first"}}})
	}
	s.runCallees(t, ctx, s.routersByPodIP(t, ctx, "realm1"), all, "at the router of the lost node and at another")
}

// awaitNodeLost waits until Kubernetes reports the second node as lost, and the WampCluster reports only two ready routers.
func (s *testCluster) awaitNodeLost(t *testing.T, ctx context.Context) {
	t.Helper()
	s.do(t, ctx, "wait", "--for=condition=Ready=Unknown", "--timeout=120s", "node/"+secondNode)
	s.eventually(t, ctx, time.Minute, "a WampCluster that is not Ready without its node", func() (bool, string) {
		var c v1alpha1.WampCluster
		s.get(t, ctx, "wampcluster/"+s.cluster, &c)
		for _, condition := range c.Status.Conditions {
			if condition.Type == v1alpha1.ConditionReady {
				return condition.Status == "False" && c.Status.ReadyReplicas == 2, fmt.Sprintf("%d ready: %s", c.Status.ReadyReplicas, condition.Message)
			}
		}
		return false, "no condition Ready"
	})
}

// drainNode drains a node with routers on it while calls go on.
func drainNode(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("kubectl drain of a node with two of three routers, under load")
	there, here := s.spread(t, ctx, 2)
	s.Say("on %s: %v, elsewhere: %v", secondNode, there, here)
	before := s.incarnations(t, ctx)
	var staying []*reconnectingCallee
	for _, library := range javascript {
		staying = append(staying, s.startReconnectingCalleeAt(t, ctx, library, "com.example.drained."+library, there))
	}
	calls := s.traffic(t, ctx, nil)
	unready := s.unready(t, ctx, 3)
	begin := time.Now()
	t.Cleanup(func() { _, _ = s.Cluster.Kubectl(context.WithoutCancel(ctx), "uncordon", firstNode, secondNode) })
	s.Command("kubectl drain " + secondNode + " --ignore-daemonsets --delete-emptydir-data")
	_, err := s.Cluster.Kubectl(ctx, "drain", secondNode, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=180s")
	must.Succeed(t, err)
	s.recordDuration(t, drainTime, time.Since(begin))
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.record(t, drainUnready, float64(unready()))
	for _, c := range staying {
		s.awaitRegistrations(t, ctx, c, 2)
	}
	calls.end(t, ctx, drainFailed)
	for _, p := range s.pods(t, ctx) {
		if p.Spec.NodeName == secondNode {
			t.Errorf("%s is on the drained node", p.Name)
		}
	}
	if n := countRestarts(before, s.incarnations(t, ctx), there...); n != 0 {
		t.Errorf("the drain restarted %v routers of the other node, want 0", n)
	}
	_, err = s.Cluster.Kubectl(ctx, "uncordon", secondNode)
	must.Succeed(t, err)
	s.awaitDemoCallees(t, ctx)
}
