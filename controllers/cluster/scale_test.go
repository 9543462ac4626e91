package cluster

import (
	"bytes"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/scaling"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

func contentWith(count scaling.Count) []byte {
	cluster := &v1alpha1.WampCluster{Namespace: "apps", Name: "demo"}
	info := snapshot.ClusterInfo{Cluster: cluster, Routers: count.Routers, RoutersSerial: count.Serial}
	info.Partition.Policy = v1alpha1.PartitionMajority
	return new(snapshot.Compiler).Compile(info, nil, nil, nil).Parts[0]
}

func clusterSizeIn(part []byte) scaling.Count {
	_, count := partitionIn(part)
	return count
}

// Returning to an earlier router count yields a new snapshot, and repeating the current count does not. That holds even if the
// operator restarts after each step and knows only the published snapshot.
func TestCountThatReturnsIsAnotherSnapshot(t *testing.T) {
	published := contentWith(scaling.Count{Routers: 2})
	seen := map[string]bool{string(published): true}
	for _, routers := range []int32{1, 2, 1, 2, 0, 2} {
		next := clusterSizeIn(published).WithRouters(routers)
		published = contentWith(next)
		if seen[string(published)] || clusterSizeIn(published) != next {
			t.Fatalf("the snapshot for %+v repeats an earlier snapshot, or has the wrong router count:\n%s", next, published)
		}
		seen[string(published)] = true
		again := contentWith(clusterSizeIn(published).WithRouters(routers))
		if !bytes.Equal(again, published) {
			t.Fatalf("repeating the router count changed the snapshot to:\n%s", again)
		}
	}
}

// The serial of the router count is a YAML comment, and is omitted while it is 0. So an upgrade leaves the snapshot unchanged,
// and earlier releases can read later snapshots.
func TestSerialIsOnlyAComment(t *testing.T) {
	const (
		comment  = "# serial of replicas: 7\n"
		released = "apiVersion: wamp-operator.io/v1alpha1\nkind: WampCluster\nmetadata:\n  name: demo\n  namespace: apps\n" +
			"spec:\n  partitionPolicy: Majority\n  replicas: 3\n"
	)
	for serial, want := range map[uint64]string{0: released, 7: comment + released} {
		_, got, _ := bytes.Cut(contentWith(scaling.Count{Routers: 3, Serial: serial}), []byte("\n---\n"))
		if string(got) != want {
			t.Errorf("with the serial %d, the document is:\n%s\nwant:\n%s", serial, got, want)
		}
	}
}
