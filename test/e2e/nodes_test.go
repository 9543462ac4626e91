package e2e

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// firstNode has the route to this machine, and runs the demonstration's pod. secondNode is the node that the tests cut off and drain.
const first, further = "node1", "node2"

// spread moves router pods until want of them are on the second node. It returns the routers on that node and the other routers.
func (s *site) spread(t *testing.T, ctx context.Context, want int) (there, here []string) {
	t.Helper()
	move := func(pod, from string) {
		t.Helper()
		_, err := s.Cluster.Kubectl(ctx, "cordon", from)
		must(t, err)
		s.kubectl(t, ctx, "delete", "pod", pod, "--timeout=60s")
		s.whole(t, ctx, 3, time.Minute)
		_, err = s.Cluster.Kubectl(ctx, "uncordon", from)
		must(t, err)
	}
	for {
		there, here = nil, nil
		for _, p := range s.pods(t, ctx) {
			if p.Spec.NodeName == further {
				there = append(there, p.Name)
			} else {
				here = append(here, p.Name)
			}
		}
		switch {
		case len(there) < want:
			move(here[0], first)
		case len(there) > want:
			move(there[0], further)
		default:
			return there, here
		}
	}
}

// nodeLost cuts a node's network, so that all its pods fall silent at once, without a TCP reset.
func nodeLost(t *testing.T, ctx context.Context, s *site) {
	s.Step("A node is lost")
	s.leaderOn(t, ctx, further)
	there, here := s.spread(t, ctx, 1)
	const procedure = "com.example.elsewhere"
	s.standby(t, ctx, procedure, there[0], here[0])
	link := func(state string) {
		t.Helper()
		s.Command("go run ./hack/kube enter ip link set " + further + " " + state)
		_, err := s.Cluster.Kube(context.WithoutCancel(ctx), "enter", "ip", "link", "set", further, state)
		must(t, err)
	}
	down := false
	t.Cleanup(func() {
		if down {
			link("up")
		}
	})
	callers := s.addressed(t, ctx, "realm1", here...)
	s.takeover(t, ctx, nodeTakeover, procedure, callers, func() time.Time {
		at := time.Now()
		link("down")
		down = true
		return at
	})

	// After a while Kubernetes marks the node and its routers as not ready. The operator on the other node reports this once it has
	// become the leader.
	s.missed(t, ctx)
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
	s.took(t, nodeWhole, time.Since(begin))
	s.whole(t, ctx, 3, time.Minute)
	s.operatorsReady(t, ctx)
	s.calleesBack(t, ctx)
}

// standby registers two callees of a procedure with the policy first. lost names the active callee's router, and kept the standby's.
func (s *site) standby(t *testing.T, ctx context.Context, procedure, lost, kept string) {
	t.Helper()
	var all []app.Callee
	for _, c := range []struct{ name, router string }{{"lost", lost}, {"kept", kept}} {
		all = append(all, app.Callee{Name: c.name, Router: c.router, Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{{URI: procedure, Invoke: "first"}}})
	}
	s.stay(t, ctx, s.addressed(t, ctx, "realm1"), all, "at the router of the lost node and at another")
}

// missed waits until Kubernetes reports the second node as lost, and the WampCluster reports only two ready routers.
func (s *site) missed(t *testing.T, ctx context.Context) {
	t.Helper()
	s.do(t, ctx, "wait", "--for=condition=Ready=Unknown", "--timeout=120s", "node/"+further)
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
func drainNode(t *testing.T, ctx context.Context, s *site) {
	s.Step("kubectl drain of a node with two of three routers, under load")
	there, here := s.spread(t, ctx, 2)
	s.Say("on %s: %v, elsewhere: %v", further, there, here)
	before := s.lives(t, ctx)
	var staying []*stayer
	for _, library := range javascript {
		staying = append(staying, s.staysAt(t, ctx, library, "com.example.drained."+library, there))
	}
	calls := s.traffic(t, ctx, nil)
	unready := s.unready(t, ctx, 3)
	begin := time.Now()
	t.Cleanup(func() { _, _ = s.Cluster.Kubectl(context.WithoutCancel(ctx), "uncordon", first, further) })
	s.Command("kubectl drain " + further + " --ignore-daemonsets --delete-emptydir-data")
	_, err := s.Cluster.Kubectl(ctx, "drain", further, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=180s")
	must(t, err)
	s.took(t, drainTime, time.Since(begin))
	s.whole(t, ctx, 3, time.Minute)
	s.figure(t, drainUnready, float64(unready()))
	for _, c := range staying {
		s.again(t, ctx, c, 2)
	}
	calls.end(t, ctx, drainFailed)
	for _, p := range s.pods(t, ctx) {
		if p.Spec.NodeName == further {
			t.Errorf("%s is on the drained node", p.Name)
		}
	}
	if n := restarted(before, s.lives(t, ctx), there...); n != 0 {
		t.Errorf("the drain restarted %v routers of the other node, want 0", n)
	}
	_, err = s.Cluster.Kubectl(ctx, "uncordon", further)
	must(t, err)
	s.calleesBack(t, ctx)
}
