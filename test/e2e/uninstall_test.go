package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

const orderManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: small}
spec: {replicas: 1}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: small}
  realm: realm1
  anonymous: {role: guest}
  roles: [{name: guest}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: add}
spec: {clusterRef: {name: small}, realm: realm1, uri: com.example.add}
`

const everyKind = "statefulsets,pods,services,configmaps,secrets,serviceaccounts,poddisruptionbudgets"

// deleteInAnyOrder deletes the custom resources one after another in several orders, each in a namespace of its own, and
// finally all at once with their namespace.
func deleteInAnyOrder(t *testing.T, ctx context.Context, d *demo.Demo) {
	d.Step("Deleting in any order")
	orders := [][]string{
		{"wampcluster/small", "wamprealm/realm1", "wampprocedure/add"},
		{"wampprocedure/add", "wamprealm/realm1", "wampcluster/small"},
		{"wamprealm/realm1", "wampcluster/small", "wampprocedure/add"},
		// An empty order deletes the namespace with all its objects at once.
		{},
	}
	name := func(i int) string { return fmt.Sprintf("wamp-order-%d", i) }
	for i := range orders {
		_, err := d.Cluster.Kubectl(ctx, "delete", "namespace", name(i), "--ignore-not-found", "--timeout=60s")
		must.Succeed(t, err)
		_, err = d.Cluster.Kubectl(ctx, "create", "namespace", name(i))
		must.Succeed(t, err)
		must.Succeed(t, d.Cluster.Apply(ctx, name(i), orderManifest))
	}
	for i := range orders {
		_, err := d.Cluster.Kubectl(ctx, "wait", "-n", name(i), "--for=condition=Ready", "--timeout=2m", "wampcluster/small", "wamprealm/realm1")
		must.Succeed(t, err)
	}
	for i, order := range orders {
		for _, object := range order {
			_, err := d.Cluster.Kubectl(ctx, "delete", "-n", name(i), object, "--timeout=15s")
			must.Succeed(t, err)
		}
		if len(order) > 0 {
			awaitGarbageCollection(t, ctx, d, name(i))
			d.Good("nothing is left after %s", strings.Join(order, ", "))
		}
		_, err := d.Cluster.Kubectl(ctx, "delete", "namespace", name(i), "--wait=false")
		must.Succeed(t, err)
	}
	for i := range orders {
		_, err := d.Cluster.Kubectl(ctx, "wait", "--for=delete", "namespace/"+name(i), "--timeout=60s")
		must.Succeed(t, err)
	}
	d.Good("namespaces go, also with everything in them")
}

// uninstall removes the operator while its routers are serving, and then deletes the custom resources, namespaces and CRDs.
func uninstall(t *testing.T, ctx context.Context, d *harness) {
	d.Step("helm uninstall, then the custom resources, the namespaces, the definitions")
	_, err := d.Cluster.Helm(ctx, "uninstall", "-n", demo.OperatorNamespace, demo.Release, "--wait", "--timeout=60s")
	must.Succeed(t, err)

	// The routers keep serving without the operator.
	answers, err := d.Share(ctx, 10)
	must.Succeed(t, err)
	if len(answers) != 3 {
		t.Errorf("without the operator calls were answered by %v, want three callees", answers)
	}
	d.Good("the routers serve on without the operator")

	begin := time.Now()
	_, err = d.Cluster.Kubectl(ctx, "delete", "-n", demo.Namespace, "-f", "config/samples", "--timeout=30s")
	must.Succeed(t, err)
	awaitGarbageCollection(t, ctx, d.Demo, demo.Namespace)
	d.recordDuration(t, uninstallTime, time.Since(begin))
	_, err = d.Cluster.Kubectl(ctx, "delete", "namespaces", demo.Namespace, demo.OperatorNamespace, "--timeout=90s")
	must.Succeed(t, err)
	if !d.Cluster.Local() {
		others, err := d.Cluster.Kubectl(ctx, "get", "wamp", "--all-namespaces", "-o", "name")
		must.Succeed(t, err)
		if others != "" {
			t.Fatalf("refusing to delete the definitions: others have created these objects during the test:\n%s", others)
		}
	}
	_, err = d.Cluster.Kubectl(ctx, "delete", "--timeout=30s", "-k", "config/crd")
	must.Succeed(t, err)
	left, err := d.Cluster.Kubectl(ctx, "get", "clusterroles,clusterrolebindings,customresourcedefinitions", "-o", "name")
	must.Succeed(t, err)
	for line := range strings.Lines(left) {
		if strings.Contains(line, "wamp") {
			t.Errorf("helm uninstall left %s", line)
		}
	}
	d.Good("nothing is left in the cluster")
}

// awaitGarbageCollection waits until the garbage collector has deleted all objects that a WampCluster owned.
func awaitGarbageCollection(t *testing.T, ctx context.Context, d *demo.Demo, namespace string) {
	t.Helper()
	var left string
	for deadline := time.Now().Add(60 * time.Second); time.Now().Before(deadline); time.Sleep(300 * time.Millisecond) {
		var err error
		left, err = d.Cluster.Kubectl(ctx, "get", everyKind, "-n", namespace, "-l", "app.kubernetes.io/managed-by=wamp-operator", "-o", "name")
		must.Succeed(t, err)
		if left == "" {
			return
		}
	}
	t.Fatalf("a minute after the WampCluster was deleted, namespace %s still has:\n%s", namespace, left)
}
