package cluster

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/scaling"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// partitionView holds all inputs of choosePartition.
type partitionView struct {
	// spec is the WampCluster's spec, and replicas is the number of routers that it asks for.
	spec     v1alpha1.WampClusterSpec
	replicas int32
	// previous is the partition policy of the last published snapshot. It is zero if there is none.
	previous snapshot.Partition
	// stopped is true if no router runs or is about to start.
	stopped bool
	// maySwitch is true if the snapshot is small enough to be published, and all routers are ready and connected to each other.
	maySwitch bool
}

// choosePartition returns the partition policy to give to the routers. A stated policy applies at once. Otherwise a cluster
// follows Majority, whatever its size becomes later. Only one that already serves on all sides has to wait for that: until
// the switch cannot stop it, and after it has had two routers until it has three.
func choosePartition(v partitionView) snapshot.Partition {
	if stated := v.spec.StatedPartitionPolicy(); stated != "" {
		return snapshot.Partition{Policy: stated}
	}
	majority := snapshot.Partition{Policy: v1alpha1.PartitionMajority}
	// A WampCluster with Available was stored before, even if a restore from a backup has left out its snapshot.
	isNew := v.previous.Policy == "" && v.stopped && v.spec.PartitionPolicy == ""
	switch {
	case v.previous.NeedsMajority(), isNew:
		return majority
	case v.spec.Paused && v.previous.Policy != "":
		return v.previous
	case v.replicas == snapshot.PairSize, v.previous.Pair && v.replicas < snapshot.PairSize:
		return snapshot.Partition{Policy: v1alpha1.PartitionAllSides, Pair: true}
	case v.replicas > 0 && (v.stopped || v.maySwitch):
		return majority
	}
	return snapshot.Partition{Policy: v1alpha1.PartitionAllSides}
}

// partitionViewOf collects the inputs of choosePartition. set is the routers' StatefulSet, or nil.
func partitionViewOf(s *scope, set *appsv1.StatefulSet) partitionView {
	v := partitionView{
		spec:     s.cluster.Spec,
		replicas: resource.Replicas(s.cluster),
		previous: s.memory.publishedPartition,
	}
	// Without a StatefulSet and a snapshot, any pods are left over from a deleted WampCluster of the same name.
	leftOver := set == nil && v.previous.Policy == ""
	v.stopped = leftOver || s.memory.scale.size == 0 && countLivePods(s) == 0
	tooLarge := s.memory.compiled != nil && s.memory.compiled.TooLarge()
	v.maySwitch = !tooLarge && s.memory.scale.size == v.replicas && allRoutersReady(s, v.replicas)
	return v
}

// allRoutersReady reports whether exactly the given number of routers exist, and all are ready and connected to each other.
// Readiness alone is not enough, because with AllSides the routers stay ready in a split.
func allRoutersReady(s *scope, replicas int32) bool {
	pods := scalingPods(s)
	unready := slices.ContainsFunc(pods, func(p scaling.Pod) bool { return !p.Serves || !p.Joined })
	return len(pods) == int(replicas) && !unready
}
