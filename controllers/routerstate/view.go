package routerstate

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Reachability is the share of a cluster's routers that the operator receives state from.
type Reachability int

const (
	// Unknown means that the operator has just begun to read the streams. The status stays as it is.
	Unknown Reachability = iota
	// Reachable means that at least one router is connected, or was less than Options.Grace ago.
	Reachable
	// Unreachable means that there are routers, and none has been connected for Options.Grace.
	Unreachable
	// NoRouters means that the cluster has no router.
	NoRouters
)

// Target is a router pod whose state is read.
type Target struct {
	// Replica is the pod's name. Its UID differs from that of an earlier pod with the same name.
	Replica string
	UID     types.UID
	// IP of the pod.
	IP string
}

// Replica is what is known of one router.
type Replica struct {
	// Connected reports that its stream is open and complete.
	Connected bool
	// Believed reports that State counts: the router is connected, or none has been for less than
	// Options.Grace.
	Believed bool
	// State is the last one that it reported, or nil.
	State *v1alpha1.RouterReplicaState
	// Trouble is why it is not connected. It is empty before the first attempt.
	Trouble string
}

// Serving reports whether clients may be connected to it.
func (r Replica) Serving() bool { return r.Believed && r.State != nil && r.State.Ready }

// View is a cluster as its routers report it.
type View struct {
	Reachability Reachability
	// Replicas by the names of their pods.
	Replicas map[string]Replica

	// Deprecated: Use Reachability.
	Hearing Reachability
}

// ServingHashes gives, for every router that clients may be connected to, the hash of the
// documents that it serves.
func (v View) ServingHashes() map[string]string {
	out := make(map[string]string, len(v.Replicas))
	for name, r := range v.Replicas {
		if r.Serving() {
			out[name] = r.State.Documents.Hash
		}
	}
	return out
}

// Procedure is one procedure as the whole cluster has it.
type Procedure = view.Procedure

// Change describes what has changed in a cluster.
type Change struct {
	Cluster types.NamespacedName
	// Replicas reports that the state of a router has changed.
	Replicas bool
	// All reports that the Reachability has changed, or whether any router serves, ignores failover or lacks a
	// feature. Every status of the cluster may be affected.
	All bool
	// Hashes are hashes of documents that routers serve, or served until now.
	Hashes []string
	// Procedures whose callees may be different.
	Procedures []snapshot.ProcedureKey
	// Services whose instances may be different, by v1alpha1.WampService.ID.
	Services []string
}
