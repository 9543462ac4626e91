package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// operatorLease is the Lease whose holder is the pod of the leading operator.
const operatorLease = "wamp-operator.wamp-operator.io"

func (s *testCluster) operatorPods(t *testing.T, ctx context.Context) []corev1.Pod {
	t.Helper()
	out, err := s.Cluster.Kubectl(ctx, "get", "pods", "-n", demo.OperatorNamespace, "-l", "wamp-operator.io/operator=true", "-o", "json")
	must.Succeed(t, err)
	var list corev1.PodList
	must.Succeed(t, json.Unmarshal([]byte(out), &list))
	return list.Items
}

// operatorsReady waits until the chart's two operators are ready and one of them leads. It returns the leader first.
func (s *testCluster) operatorsReady(t *testing.T, ctx context.Context) []corev1.Pod {
	t.Helper()
	var pods []corev1.Pod
	s.eventually(t, ctx, 90*time.Second, "two ready operators, one of which leads", func() (bool, string) {
		leader, err := s.Cluster.Kubectl(ctx, "get", "lease", "-n", demo.OperatorNamespace, operatorLease, "-o", "jsonpath={.spec.holderIdentity}")
		if err != nil {
			return false, err.Error()
		}
		pods = slices.DeleteFunc(s.operatorPods(t, ctx), func(p corev1.Pod) bool { return !ready(&p) })
		if len(pods) == 2 && pods[1].Name == leader {
			slices.Reverse(pods)
		}
		return len(pods) == 2 && pods[0].Name == leader, fmt.Sprintf("%d are ready, and %q leads", len(pods), leader)
	})
	return pods
}

// leaderOn deletes operator pods until the leader runs on the given node and the standby operator does not.
func (s *testCluster) leaderOn(t *testing.T, ctx context.Context, node string) {
	t.Helper()
	kubectl := func(args ...string) {
		t.Helper()
		_, err := s.Cluster.Kubectl(ctx, args...)
		must.Succeed(t, err)
	}
	for {
		pods := s.operatorsReady(t, ctx)
		leader, standby := pods[0], pods[1]
		if leader.Spec.NodeName == node && standby.Spec.NodeName != node {
			return
		}
		// The chart's topology spread constraint puts the replacement on the node without an operator.
		replaced := leader
		if leader.Spec.NodeName == standby.Spec.NodeName {
			replaced = standby
		}
		kubectl("delete", "pod", "-n", demo.OperatorNamespace, replaced.Name, "--timeout=60s")
	}
}
