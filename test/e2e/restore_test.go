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
)

// ownedKinds are the kinds that a WampCluster owns in a Kubernetes without other CRDs.
const ownedKinds = "secrets,configmaps,serviceaccounts,services,statefulsets,poddisruptionbudgets,networkpolicies"

// restore deletes the namespace of the examples, and creates its objects again as Velero does. Then it revokes the
// access of the examples.
func restore(t *testing.T, ctx context.Context, s *site) {
	s.Step("A restore without owner references")
	ofCluster := "wamp-operator.io/cluster=" + s.cluster
	backups := []string{s.backup(t, ctx, ownedKinds, "-l", ofCluster), s.backup(t, ctx, "wamp")}
	s.fresh(t, ctx)
	began := time.Now()
	for _, backup := range backups {
		create := s.Cluster.Command(ctx, "kubectl", "create", "-n", s.namespace, "-f", "-")
		create.Stdin = strings.NewReader(backup)
		out, err := create.CombinedOutput()
		if err != nil {
			t.Fatalf("restoring: %v\n%s", err, out)
		}
	}
	s.whole(t, ctx, 3, 90*time.Second)
	s.took(t, restoreTime, time.Since(began))
	var restored metav1.PartialObjectMetadataList
	must(t, json.Unmarshal([]byte(s.kubectl(t, ctx, "get", ownedKinds, "-l", ofCluster, "-o", "json")), &restored))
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
	s.took(t, restoreRevocation, time.Since(began))
	s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=30s", "wamprealm/example")
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--wait=false")
	s.examplesApplied = false
}

// backup returns a list of objects without UIDs, owners, status and allocated addresses.
func (s *site) backup(t *testing.T, ctx context.Context, selection ...string) string {
	t.Helper()
	var list unstructured.UnstructuredList
	must(t, list.UnmarshalJSON([]byte(s.kubectl(t, ctx, append([]string{"get", "-o", "json"}, selection...)...))))
	for _, object := range list.Items {
		delete(object.Object, "status")
		for _, field := range []string{"uid", "resourceVersion", "ownerReferences"} {
			unstructured.RemoveNestedField(object.Object, "metadata", field)
		}
		address, _, _ := unstructured.NestedString(object.Object, "spec", "clusterIP")
		if address != "None" {
			unstructured.RemoveNestedField(object.Object, "spec", "clusterIP")
			unstructured.RemoveNestedField(object.Object, "spec", "clusterIPs")
		}
	}
	data, err := list.MarshalJSON()
	must(t, err)
	return string(data)
}
