package e2e

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// allInOne installs the chart with a WampCluster in its values, runs helm test, removes a procedure from the values, and checks that
// uninstalling leaves nothing behind.
func allInOne(t *testing.T, ctx context.Context, h *harness) {
	h.Step("helm install with a WampCluster in the values")
	s := &testCluster{harness: h, namespace: demo.OperatorNamespace, cluster: "inone"}
	values := []string{
		"cluster.enabled=true", "cluster.name=" + s.cluster, "cluster.spec.replicas=2", "cluster.spec.partitionPolicy=AllSides",
		"cluster.realms.realm1.anonymous.role=guest",
		"cluster.realms.realm1.roles[0].name=guest",
		"cluster.realms.realm1.roles[0].permissions[0].uri=com.",
		"cluster.realms.realm1.roles[0].permissions[0].match=prefix",
		"cluster.realms.realm1.roles[0].permissions[0].allow={call,register,publish,subscribe}",
	}
	rotate := []string{"realm=realm1", "uri=com.example.rotate", "invoke=roundrobin"}
	for i := range rotate {
		rotate[i] = "cluster.procedures.rotate." + rotate[i]
	}
	s.helm(t, ctx, "charts/wamp-operator", slices.Concat(values, rotate)...)
	s.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=90s", "wampcluster/"+s.cluster, "wamprealm/realm1")
	s.do(t, ctx, "wait", "--for=condition=Programmed", "--timeout=30s", "wampprocedure/rotate")

	s.Command("helm test " + demo.Release)
	printed, err := h.Cluster.Helm(ctx, "test", demo.Release, "-n", demo.OperatorNamespace, "--timeout=90s")
	must.Succeed(t, err)
	if !strings.Contains(printed, "Succeeded") {
		t.Errorf("helm test did not report Succeeded:\n%s", printed)
	}

	s.Command("helm upgrade " + demo.Release + " charts/wamp-operator --set-json 'cluster.procedures={}' --set …")
	_, err = h.Cluster.Helm(ctx, "upgrade", demo.Release, filepath.Join(h.Cluster.Repo, "charts/wamp-operator"), "-n", demo.OperatorNamespace,
		"--reset-values", "--set-json", "cluster.procedures={}", "--set", strings.Join(values, ","), "--wait", "--timeout=3m")
	must.Succeed(t, err)
	if left := s.kubectl(t, ctx, "get", "wampprocedures", "-o", "name"); left != "" {
		t.Errorf("WampProcedures remain after their removal from the values: %s", left)
	}

	s.Command("helm uninstall " + demo.Release)
	_, err = h.Cluster.Helm(ctx, "uninstall", "-n", demo.OperatorNamespace, demo.Release, "--wait", "--timeout=60s")
	must.Succeed(t, err)
	s.eventually(t, ctx, time.Minute, "nothing left of the release", func() (bool, string) {
		left := s.kubectl(t, ctx, "get", "wampclusters,wamprealms,statefulsets,pods", "-o", "name")
		return left == "", left
	})
	h.Good("install, test, upgrade and uninstall of operator and cluster in one")
}
