package snapshot

import (
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PairSize is the number of routers that have no useful majority, and therefore are not switched to it by default.
const PairSize = 2

// Partition is the partition policy that a snapshot gives to the routers. The published snapshot is its durable record.
type Partition struct {
	// Policy is Majority or AllSides.
	Policy v1alpha1.PartitionPolicy
	// Pair is true if the cluster states no policy, and keeps AllSides because it has had two routers and not yet three.
	Pair bool
}

// NeedsMajority reports whether only a side with more than half of the routers serves.
func (p Partition) NeedsMajority() bool { return p.Policy == v1alpha1.PartitionMajority }

// PartitionOf returns the Partition that the spec of a snapshot's WampCluster records. The zero spec represents a snapshot
// without a WampCluster.
func PartitionOf(spec *v1alpha1.WampClusterSpec) Partition {
	if spec.PartitionPolicy == v1alpha1.PartitionMajority {
		return Partition{Policy: v1alpha1.PartitionMajority}
	}
	return Partition{Policy: v1alpha1.PartitionAllSides, Pair: ptr.Deref(spec.Replicas, 0) == PairSize}
}
