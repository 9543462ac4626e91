package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// ownedKinds are the kinds that a WampCluster owns in a Kubernetes without other CRDs.
const ownedKinds = "secrets,configmaps,serviceaccounts,services,statefulsets,poddisruptionbudgets,networkpolicies"

// workloadKinds are the kinds that Velero restores after the pods.
const workloadKinds = "endpoints,services,controllerrevisions,endpointslices,networkpolicies,poddisruptionbudgets,statefulsets"

// namespaceBackup holds lists of objects, in the order in which Velero restores them.
type namespaceBackup struct{ mounted, pods, workloads, resources string }

// restore recreates the examples' objects from a backup as Velero does, after deleting their namespace. Then it
// revokes the examples' access.
func restore(t *testing.T, ctx context.Context, s *testCluster) {
	ofCluster := "wamp-operator.io/cluster=" + s.cluster
	included := ofCluster + ",velero.io/exclude-from-backup!=true"
	backup := namespaceBackup{
		mounted:   s.backup(t, ctx, "serviceaccounts,secrets,configmaps", "-l", included),
		pods:      s.backup(t, ctx, "pods", "-l", included),
		workloads: s.backup(t, ctx, workloadKinds, "-l", included),
		resources: s.backup(t, ctx, "wamp"),
	}

	s.Step("A restore without owner references")
	s.resetNamespace(t, ctx)
	began := time.Now()
	s.createAll(t, ctx, backup.mounted, backup.pods, backup.workloads, backup.resources)
	s.awaitHealthy(t, ctx, 3, 90*time.Second)
	s.recordDuration(t, restoreTime, time.Since(began))
	var restored metav1.PartialObjectMetadataList
	must.Succeed(t, json.Unmarshal([]byte(s.kubectl(t, ctx, "get", ownedKinds, "-l", ofCluster, "-o", "json")), &restored))
	for _, object := range restored.Items {
		if metav1.GetControllerOf(&object) == nil {
			t.Errorf("%s %s has no owner", object.Kind, object.Name)
		}
	}

	s.startExample(t, ctx, "go", "service", "service")
	s.startCaller(t, ctx, "go", "caller")
	began = time.Now()
	s.do(t, ctx, "patch", "wamprealm", "example", "--type=merge", "-p", `{"spec":{"anonymous":null}}`)
	s.eventually(t, ctx, time.Minute, "the end of the anonymous sessions", func() (bool, string) {
		n := s.sessions(t, ctx)
		return n == 0, fmt.Sprintf("%d sessions", n)
	})
	s.recordDuration(t, restoreRevocation, time.Since(began))
	s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=30s", "wamprealm/example")
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--wait=false")
	s.examplesApplied = false
}

func (s *testCluster) createAll(t *testing.T, ctx context.Context, lists ...string) {
	t.Helper()
	for _, list := range lists {
		create := s.Cluster.Command(ctx, "kubectl", "create", "-n", s.namespace, "-f", "-")
		create.Stdin = strings.NewReader(list)
		out, err := create.CombinedOutput()
		if err != nil {
			t.Fatalf("restoring: %v\n%s", err, out)
		}
	}
}

// backup returns a list of objects without namespace, UIDs, owners, status, nodes and allocated addresses.
func (s *testCluster) backup(t *testing.T, ctx context.Context, selection ...string) string {
	t.Helper()
	var list unstructured.UnstructuredList
	must.Succeed(t, list.UnmarshalJSON([]byte(s.kubectl(t, ctx, append([]string{"get", "-o", "json"}, selection...)...))))
	for _, object := range list.Items {
		delete(object.Object, "status")
		for _, field := range []string{"namespace", "uid", "resourceVersion", "ownerReferences"} {
			unstructured.RemoveNestedField(object.Object, "metadata", field)
		}
		unstructured.RemoveNestedField(object.Object, "spec", "nodeName")
		address, _, _ := unstructured.NestedString(object.Object, "spec", "clusterIP")
		if address != "None" {
			unstructured.RemoveNestedField(object.Object, "spec", "clusterIP")
			unstructured.RemoveNestedField(object.Object, "spec", "clusterIPs")
		}
	}
	data, err := list.MarshalJSON()
	must.Succeed(t, err)
	return string(data)
}
