package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// ownedKinds are the kinds that a WampCluster owns in a Kubernetes without other CRDs.
const ownedKinds = "secrets,configmaps,serviceaccounts,services,statefulsets,poddisruptionbudgets,networkpolicies"

// copyNamespace is where the namespace of the examples is restored under another name.
const copyNamespace = "wamp-example-copy"

// namespaceBackup holds lists of objects, in the order in which Velero restores them.
type namespaceBackup struct{ mounted, pods, workloads, resources string }

// restore recreates the examples' objects from a backup as Velero does: first in another namespace, and then in the original
// namespace after deleting it. Finally it revokes the examples' access.
func restore(t *testing.T, ctx context.Context, s *testCluster) {
	ofCluster := "wamp-operator.io/cluster=" + s.cluster
	included := ofCluster + ",velero.io/exclude-from-backup!=true"
	backup := namespaceBackup{
		mounted:   s.backup(t, ctx, "serviceaccounts,secrets,configmaps", "-l", included),
		pods:      s.backup(t, ctx, "pods", "-l", included),
		workloads: s.backup(t, ctx, workloadKinds(t, s), "-l", included),
		resources: s.backup(t, ctx, "wamp"),
	}
	restoreCopy(t, ctx, s, backup)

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

// workloadKinds returns the kinds that Velero restores after the pods, without those that the command in docs/backup.md excludes.
func workloadKinds(t *testing.T, s *testCluster) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(s.Cluster.Repo, "docs", "backup.md"))
	must.Succeed(t, err)
	var excluded []string
	if found := regexp.MustCompile(`velero restore create .*--exclude-resources (\S+)`).FindSubmatch(page); found != nil {
		excluded = strings.Split(string(found[1]), ",")
	}
	kinds := []string{"endpoints", "services", "controllerrevisions", "endpointslices", "networkpolicies", "poddisruptionbudgets", "statefulsets"}
	return strings.Join(slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(excluded, kind) }), ",")
}

// restoreCopy restores a backup beside the original, and expects two separate clusters.
func restoreCopy(t *testing.T, ctx context.Context, original *testCluster, backup namespaceBackup) {
	original.Step("A restore into another namespace")
	s := &testCluster{harness: original.harness, namespace: copyNamespace, cluster: original.cluster}
	s.resetNamespace(t, ctx)
	s.createAll(t, ctx, backup.mounted, backup.pods, backup.workloads)
	// Check the backup itself, because Kubernetes removes a wrong EndpointSlice so soon that polling the cluster could miss it.
	addresses := original.kubectl(t, ctx, "get", "pods", "-l", "wamp-operator.io/cluster="+s.cluster, "-o", "jsonpath={.items[*].status.podIP}")
	for address := range strings.FieldsSeq(addresses) {
		if strings.Contains(backup.workloads, `"`+address+`"`) {
			t.Errorf("the restored objects lead the copy's programs to the original's router at %s", address)
		}
	}
	// Let the kubelet try to start the pods before the WampCluster is restored, as happens when a large namespace is restored.
	for _, pod := range s.pods(t, ctx) {
		s.eventually(t, ctx, time.Minute, "an attempt to start "+pod.Name, func() (bool, string) {
			reasons := s.kubectl(t, ctx, "get", "events", "--field-selector=involvedObject.name="+pod.Name, "-o", "jsonpath={.items[*].reason}")
			return strings.Contains(reasons, "FailedMount") || strings.Contains(reasons, "Started"), reasons
		})
	}
	s.createAll(t, ctx, backup.resources)
	s.eventually(t, ctx, 2*time.Minute, "a copy that is Ready", func() (bool, string) {
		states, err := original.states(ctx)
		if err != nil {
			return false, err.Error()
		}
		if seen := disagree(states, 3); seen != "" {
			t.Fatalf("the copy disturbs the original: %s", seen)
		}
		return s.settled(t, ctx, 3)
	})
	s.awaitHealthy(t, ctx, 3, 90*time.Second)
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--timeout=90s")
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
