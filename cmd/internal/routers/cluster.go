// Package routers reads what the routers of a cluster report on their administration ports, for wamp and
// kubectl wamp. It imports no Kubernetes client, which keeps wamp small.
package routers

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Cluster is a WampCluster as it was seen once.
type Cluster struct {
	Object v1alpha1.WampCluster
	// Addresses is set for routers that were found without Kubernetes, and has the administration address of each,
	// by its name. There are no pods and no conditions then, and the objects are those that the routers serve.
	Addresses map[string]string
	// Pods are its router pods, by name.
	Pods []corev1.Pod
	// States are what routers said, by the names of their pods, Links with whom they are linked (those
	// of a version that does not tell are not in it), and Trouble why a router was not heard.
	States  map[string]*v1alpha1.RouterState
	Links   map[string]*v1alpha1.RouterLinks
	Trouble map[string]string
	// Problems are those of procedures and services, by router. Routers before 0.4.0 are not in it.
	Problems map[string]*view.Problems
	// Ended has the failed and slow calls, by router. Routers before 0.6.0 are not in it.
	Ended map[string]*view.EndedCalls
	// Totals counts the undeclared procedures, by router. It is nil if a router is older than 0.6.0.
	Totals map[string]*view.Totals
	// ListsUndeclared reports that States has every undeclared procedure, so that Totals adds none.
	ListsUndeclared bool
	// ListsKeepChanging reports that the callee lists of all routers changed between all reads. Routers answer at different
	// moments, so their hashes can then differ although they are healthy.
	ListsKeepChanging bool
	// Silence is why no router could be asked at all; empty when they were.
	Silence string
	// Realms, Procedures and Services refer to the cluster.
	Realms     []v1alpha1.WampRealm
	Procedures []v1alpha1.WampProcedure
	Services   []v1alpha1.WampService
	// Partial says which of them may be missing; empty when none are.
	Partial string
	// Renewed is when an operator last renewed its Lease of the namespace, if that has run out: the statuses are as
	// old. Zero when an operator works there, or it is not known.
	Renewed time.Time
}

// Standalone reports whether the routers were found without Kubernetes.
func (c *Cluster) Standalone() bool { return c.Addresses != nil }

// Replicas returns how many routers there should be.
func (c *Cluster) Replicas() int32 { return ptr.Deref(c.Object.Spec.Replicas, 3) }

// Agree reports whether the routers that are ready and were heard have the same lists of callees.
func (c *Cluster) Agree() bool {
	hash := ""
	for _, state := range c.States {
		if !state.Router.Ready {
			continue
		}
		if hash == "" {
			hash = state.Router.ListHash
		}
		if state.Router.ListHash != hash {
			return false
		}
	}
	return true
}

// Registered are the procedures that have callees, as the routers know them.
func (c *Cluster) Registered() map[view.ProcedureKey]view.Procedure {
	return view.AllProcedures(c.States)
}

// CompareNames orders demo-2 before demo-10.
func CompareNames(a, b string) int {
	if d := len(a) - len(b); d != 0 {
		return d
	}
	return strings.Compare(a, b)
}
