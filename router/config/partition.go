package config

import (
	"errors"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ErrNoClusterSize is the error for a router that belongs to a cluster of unknown size. Cut off from the others, it could not
// tell whether it is a majority.
var ErrNoClusterSize = errors.New("the number of routers in the cluster is not given: set spec.replicas in a WampCluster among the documents, or write " +
	v1alpha1.RouterPeersFile + " beside the configuration file, for example {apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 3}")

// twoRouterPolicies explains the choice that a cluster of two routers has to make.
const twoRouterPolicies = "Run three routers, or set spec.partitionPolicy in a WampCluster: with AllSides, each router serves without the other, " +
	"so a split can have two active instances; with Majority, both stop serving when one is lost"

// Routers holds what a router knows about the size of its cluster, apart from its documents.
type Routers struct {
	// Fixed is the number of routers if no file can change it, as in a development cluster. Otherwise it is 0.
	Fixed int
	// Peers is the field replicas of the peers file, or 0 without that file.
	Peers int
	// Previous is the Partitioning that the router has followed so far, or the zero value.
	Previous Partitioning
}

// Partitioning is the partition policy that a router follows, and the cluster size to which it applies.
type Partitioning struct {
	// Policy is Majority or AllSides.
	Policy v1alpha1.PartitionPolicy
	// Size is the number of routers. It may be 0 if the operator has decided on AllSides.
	Size int
	// Warning is set for two routers without a stated policy. It names the policy in force, and explains both.
	Warning string
}

// Quorum returns the number of routers of which a router must reach more than half, counting itself, to make decisions for
// the cluster. It is 0 with AllSides.
func (p Partitioning) Quorum() int {
	if p.Policy != v1alpha1.PartitionMajority {
		return 0
	}
	return p.Size
}

// Partitioning decides the partition policy and the size of the cluster. The only error is [ErrNoClusterSize].
//
// An operator's snapshot is taken literally, because the operator decides when a running cluster can switch to Majority.
// Other documents mean Majority unless they state AllSides. Two routers are the exception, since the loss of either would
// stop both. They serve on all sides, unless that would end the Majority of a running cluster that was scaled down.
func (d *Documents) Partitioning(routers Routers) (Partitioning, error) {
	p := Partitioning{Policy: v1alpha1.PartitionMajority, Size: d.clusterSize(routers)}
	var stated v1alpha1.PartitionPolicy
	if d.Cluster != nil {
		stated = d.Cluster.Spec.PartitionPolicy
	}
	switch {
	case d.fromOperator && stated != v1alpha1.PartitionMajority:
		return Partitioning{Policy: v1alpha1.PartitionAllSides, Size: routers.Fixed}, nil
	case p.Size == 0:
		return Partitioning{}, ErrNoClusterSize
	case stated == v1alpha1.PartitionAllSides:
		p.Policy = stated
	case stated == v1alpha1.PartitionMajority, p.Size != 2:
	case routers.Previous.Quorum() >= 2:
		p.Warning = "two routers have no partitionPolicy, so this router keeps Majority only until it restarts. " + twoRouterPolicies
	default:
		p.Policy = v1alpha1.PartitionAllSides
		p.Warning = "two routers have no partitionPolicy, so both sides of a split keep serving. " + twoRouterPolicies
	}
	return p, nil
}

// clusterSize returns the number of routers, or 0 if nothing gives it.
func (d *Documents) clusterSize(routers Routers) int {
	declared := 0
	if d.Cluster != nil {
		declared = int(*d.Cluster.Spec.Replicas)
	}
	switch {
	case routers.Fixed > 0:
		return routers.Fixed
	case routers.Peers > 0 && (!d.statesReplicas || declared == 0):
		return routers.Peers
	}
	return declared
}

// statesReplicas reports whether the manifest of a WampCluster has a value for spec.replicas.
func statesReplicas(doc *yaml.Node) bool {
	return valueOf(valueOf(doc, "spec"), "replicas").ShortTag() != nullTag
}
