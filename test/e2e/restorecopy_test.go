package e2e

import (
	"context"
	"strings"
	"testing"
	"time"
)

// copyNamespace is where the demonstration's WampCluster is restored under another name.
const copyNamespace = "wamp-copy"

// restoreCopy restores a WampCluster beside the original, and expects two separate clusters. It backs up as Velero does by
// default: every kind, but no object with the label velero.io/exclude-from-backup=true. It also restores the routers'
// ConfigMap, as a tool does that ignores that label.
func restoreCopy(t *testing.T, ctx context.Context, original *testCluster) {
	original.Step("A restore into another namespace")
	ofCluster := "wamp-operator.io/cluster=" + original.cluster
	included := ofCluster + ",velero.io/exclude-from-backup!=true"
	mounted := original.backup(t, ctx, "serviceaccounts,secrets,configmaps", "-l", ofCluster)
	pods := original.backup(t, ctx, "pods", "-l", included)
	workloads := original.backup(t, ctx, workloadKinds, "-l", included)

	// Check the backup itself, because Kubernetes corrects restored endpoints so soon that polling the copy could miss them.
	all := original.backup(t, ctx, "endpoints,endpointslices")
	endpoints := original.backup(t, ctx, "endpoints,endpointslices", "-l", "velero.io/exclude-from-backup!=true")
	for _, pod := range original.pods(t, ctx) {
		address := `"` + pod.Status.PodIP + `"`
		if !strings.Contains(all, address) {
			t.Fatalf("no endpoint has the address %s of %s", address, pod.Name)
		}
		if strings.Contains(endpoints, address) {
			t.Errorf("the backup has endpoints that lead the copy's programs to the original's router %s", pod.Name)
		}
	}

	s := &testCluster{harness: original.harness, namespace: copyNamespace, cluster: original.cluster}
	s.resetNamespace(t, ctx)
	s.createAll(t, ctx, mounted, pods, workloads)
	// Let the routers start before the WampCluster is restored, as happens when a large namespace is restored.
	for _, pod := range s.pods(t, ctx) {
		s.eventually(t, ctx, time.Minute, pod.Name+" to say why it waits", func() (bool, string) {
			expectUndisturbed(t, ctx, original)
			log, _ := s.Cluster.Kubectl(ctx, "logs", "-n", s.namespace, pod.Name) // fails until the container has started
			return strings.Contains(log, "but this pod is in the namespace "+copyNamespace), log
		})
	}
	for _, pod := range s.pods(t, ctx) {
		if ready(&pod) {
			t.Errorf("%s is ready with the original's configuration", pod.Name)
		}
	}
	s.Good("the restored routers wait, and no endpoint leads to the original")

	s.createAll(t, ctx, original.backup(t, ctx, "wampclusters"))
	s.eventually(t, ctx, 2*time.Minute, "a copy that is Ready", func() (bool, string) {
		expectUndisturbed(t, ctx, original)
		return s.settled(t, ctx, 3)
	})
	s.awaitHealthy(t, ctx, 3, 90*time.Second)
	expectUndisturbed(t, ctx, original)
	s.kubectl(t, ctx, "get", "services", s.cluster, s.cluster+"-headless", s.cluster+"-peers")
	s.Good("the copy is a cluster of its own")
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--wait=false")
}

// expectUndisturbed ends the test if a router of the original sees other members than the original's three.
func expectUndisturbed(t *testing.T, ctx context.Context, original *testCluster) {
	t.Helper()
	original.eventually(t, ctx, time.Minute, "the states of the original's routers", func() (bool, string) {
		states, err := original.states(ctx)
		if err != nil {
			return false, err.Error()
		}
		if seen := disagree(states, 3); seen != "" {
			t.Fatalf("the copy disturbs the original: %s", seen)
		}
		return true, ""
	})
}
