package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// withCluster returns a realm and, unless spec is empty, a WampCluster with that spec.
func withCluster(spec string) string {
	if spec == "" {
		return goodRealm
	}
	return "{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: wamp}, spec: " + spec + "}\n---\n" + goodRealm
}

func TestPartitioningWithoutTheOperator(t *testing.T) {
	majorityOf := func(size int) Partitioning { return Partitioning{Policy: v1alpha1.PartitionMajority, Size: size} }
	for name, c := range map[string]struct {
		spec    string
		routers Routers
		quorum  int
		warning string
	}{
		"no policy":                      {spec: "{replicas: 5}", quorum: 5},
		"Available counts as no policy":  {spec: "{replicas: 3, partitionPolicy: Available}", quorum: 3},
		"AllSides":                       {spec: "{replicas: 3, partitionPolicy: AllSides}"},
		"default size":                   {spec: "{}", quorum: 3},
		"size of the peers file":         {routers: Routers{Peers: 5}, quorum: 5},
		"peers file before the default":  {spec: "{}", routers: Routers{Peers: 5}, quorum: 5},
		"WampCluster before peers file":  {spec: "{replicas: 3}", routers: Routers{Peers: 4}, quorum: 3},
		"fixed size before WampCluster":  {spec: "{replicas: 3, partitionPolicy: Majority}", routers: Routers{Fixed: 1}, quorum: 1},
		"two routers":                    {spec: "{replicas: 2}", warning: "both sides of a split keep serving"},
		"two routers with Majority":      {spec: "{replicas: 2, partitionPolicy: Majority}", quorum: 2},
		"two routers with AllSides":      {spec: "{replicas: 2, partitionPolicy: AllSides}", routers: Routers{Previous: majorityOf(3)}},
		"scaled down to two":             {routers: Routers{Peers: 2, Previous: majorityOf(3)}, quorum: 2, warning: "keeps Majority"},
		"edited after scaling down":      {routers: Routers{Peers: 2, Previous: majorityOf(2)}, quorum: 2, warning: "keeps Majority"},
		"scaled up to two keeps serving": {routers: Routers{Peers: 2, Previous: majorityOf(1)}, warning: "both sides of a split keep serving"},
	} {
		docs, err := ParseDocuments("d.yaml", []byte(withCluster(c.spec)))
		if err != nil {
			t.Fatal(err)
		}
		got, err := docs.Partitioning(c.routers)
		if err != nil || got.Quorum() != c.quorum || !strings.Contains(got.Warning, c.warning) || (got.Warning == "") != (c.warning == "") {
			t.Errorf("%s: Partitioning() = %+v, %v, want the quorum %d and the warning %q", name, got, err, c.quorum, c.warning)
		}
	}
}

func TestPartitioningNeedsASize(t *testing.T) {
	for _, spec := range []string{"", "{replicas: 0}"} {
		docs, err := ParseDocuments("d.yaml", []byte(withCluster(spec)))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := docs.Partitioning(Routers{}); !errors.Is(err, ErrNoClusterSize) {
			t.Errorf("with the WampCluster %q: got error %v, want %v", spec, err, ErrNoClusterSize)
		}
	}
}

// The operator omits the policy while all sides serve, and then also the size or the whole WampCluster.
func TestSnapshotIsTakenLiterally(t *testing.T) {
	for spec, quorum := range map[string]int{
		"":              0,
		"{egress: {}}":  0,
		"{replicas: 2}": 0,
		"{replicas: 3, partitionPolicy: Majority}": 3,
	} {
		dir := t.TempDir()
		snapshot := v1alpha1.SnapshotHeader + "\n" + withCluster(spec)
		if err := os.WriteFile(filepath.Join(dir, v1alpha1.SnapshotFileName(0)), []byte(snapshot), 0o600); err != nil {
			t.Fatal(err)
		}
		docs, err := LoadDocuments([]string{dir})
		if err != nil {
			t.Fatal(err)
		}
		for _, peers := range []int{0, 4} {
			got, err := docs.Partitioning(Routers{Peers: peers})
			if err != nil || got.Quorum() != quorum || got.Warning != "" {
				t.Errorf("WampCluster %q, %d peers: Partitioning() = %+v, %v, want the quorum %d and no warning", spec, peers, got, err, quorum)
			}
		}
	}
}
