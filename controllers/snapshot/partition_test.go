package snapshot

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// A snapshot states AllSides by having no policy. No router may derive a policy from the spec, which it does not see.
func TestSnapshotHasNoPolicyButMajority(t *testing.T) {
	for _, stored := range []v1alpha1.PartitionPolicy{"", v1alpha1.PartitionAvailable, v1alpha1.PartitionAllSides} {
		for _, pair := range []bool{false, true} {
			d := info()
			d.Cluster.Spec.PartitionPolicy = stored
			d.Cluster.Spec.Egress = &v1alpha1.Egress{Allow: []v1alpha1.EgressRule{{Host: "example.com"}}}
			d.Partition = Partition{Policy: v1alpha1.PartitionAllSides, Pair: pair}
			content := string(compile(new(Compiler), d, nil, nil).Content)
			if strings.Contains(content, "partitionPolicy") || !strings.Contains(content, "example.com") {
				t.Errorf("with the policy %q and %+v, want egress and no policy, got:\n%s", stored, d.Partition, content)
			}
		}
	}
}

// Routers give a WampProcedure a hold and an exclusive failover, unless its document states these zero values.
func TestSnapshotKeepsTheValuesThatOptOutOfDefaults(t *testing.T) {
	realms := []v1alpha1.WampRealm{realm("apps", "r", "realm1", 1)}
	p := procedure("apps", "p", "realm1", "com.example.add", 1)
	p.Spec.Invoke = v1alpha1.InvokeFirst
	p.Spec.Failover = &v1alpha1.Failover{}
	unstated := string(compile(new(Compiler), info(), realms, []v1alpha1.WampProcedure{p}).Content)
	p.Spec.Hold = &metav1.Duration{}
	p.Spec.Failover.Exclusive = new(false)
	stated := string(compile(new(Compiler), info(), realms, []v1alpha1.WampProcedure{p}).Content)
	for field, value := range map[string]string{"hold:": " 0s", "exclusive:": " false"} {
		if !strings.Contains(stated, field+value) || strings.Contains(unstated, field) {
			t.Errorf("want %s%s only in the first snapshot, got:\n%s\nand:\n%s", field, value, stated, unstated)
		}
	}
}
