package snapshot

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// Reasons of the condition Accepted.
const (
	ReasonAccepted            = "Accepted"
	ReasonClusterNotFound     = "ClusterNotFound"
	ReasonOtherOperator       = "OtherOperator"
	ReasonNamespaceNotAllowed = "NamespaceNotAllowed"
	ReasonRealmNotDeclared    = "RealmNotDeclared"
	ReasonConflict            = "Conflict"
	ReasonInvalid             = "Invalid"
	ReasonTooLarge            = "TooLarge"
	ReasonUnsupported         = "Unsupported"
)

func accepted() conditions.State {
	return conditions.True(ReasonAccepted, "Accepted by the WampCluster.")
}

// ClusterNotFound is the decision on an object whose cluster is not there.
func ClusterNotFound(cluster types.NamespacedName) conditions.State {
	return conditions.False(ReasonClusterNotFound, fmt.Sprintf(
		"WampCluster %s not found: create it, or recreate this object with the name of an existing WampCluster in spec.clusterRef.", cluster))
}

// OtherOperator is the decision on an object whose cluster is in a namespace of another operator. That operator does
// not serve objects in the namespaces of this one.
func OtherOperator(cluster types.NamespacedName, owner string) conditions.State {
	return conditions.False(ReasonOtherOperator, fmt.Sprintf(
		"WampCluster %s is managed by the operator in namespace %s, and this object by another operator: both namespaces need the same operator.", cluster, owner))
}

func realmNotDeclared(realm string, cluster types.NamespacedName) conditions.State {
	return conditions.False(ReasonRealmNotDeclared, fmt.Sprintf(
		"No accepted WampRealm of WampCluster %s declares the realm %q: create a WampRealm with spec.realm %q.",
		cluster, realm, realm))
}

// serviceOfOtherNamespace is the decision on a procedure with http outside the namespace of its realm. It
// would get calls, even those of an authenticator, without a permission of that realm.
func serviceOfOtherNamespace(realm *v1alpha1.WampRealm) conditions.State {
	return conditions.False(ReasonNamespaceNotAllowed, fmt.Sprintf(
		"A WampProcedure with spec.http has to be in the namespace of its WampRealm: create it in the namespace %s.", realm.Namespace))
}

// refusal is the decision on an object with an error.
func refusal(reason string, err error) conditions.State {
	return conditions.False(reason, fmt.Sprintf("The object is not served: %.2000v.", err))
}

func conflict(kind string, older client.Object, about string) conditions.State {
	return conditions.False(ReasonConflict, fmt.Sprintf(
		"The older %s %s already declares %s: delete one of the two.", kind, client.ObjectKeyFromObject(older), about))
}

// stillServed is the decision on a realm whose name routers may serve for another namespace.
func stillServed(realm, namespace string) conditions.State {
	return conditions.False(ReasonConflict, fmt.Sprintf(
		"The realm %q belonged to the namespace %s, and not all running routers have removed it yet: if this persists, see the condition Programmed of the WampCluster.",
		realm, namespace))
}

// ClusterInfo is what has to be known of a cluster: which namespaces it lets in, and how large it is.
type ClusterInfo struct {
	Cluster *v1alpha1.WampCluster
	// Routers is how many there are or shall be, whichever is more: as long as one has to be stopped
	// still, it counts for a majority.
	Routers int32
	// RoutersSerial grows with each change of Routers, so that a count that returns does not bring back an earlier hash.
	// A snapshot without a serial has 0.
	RoutersSerial uint64
	// NamespaceLabels returns the labels of a namespace, and false when there is no such
	// namespace. It is asked only where the cluster selects namespaces by label.
	NamespaceLabels func(namespace string) (map[string]string, bool)
	// Unsupported is what the running routers refuse.
	Unsupported []Unsupported
	// RealmNamespaces has the namespace of each realm that a router may serve; see [Store.RealmNamespaces].
	RealmNamespaces map[string]string
}

// Admits decides whether objects of a namespace may be attached.
func (c ClusterInfo) Admits(namespace string) conditions.State {
	if namespace == c.Cluster.Namespace {
		return accepted()
	}
	refused := func(format string, args ...any) conditions.State {
		return conditions.False(ReasonNamespaceNotAllowed, fmt.Sprintf("WampCluster %s does not allow the namespace %s: ",
			client.ObjectKeyFromObject(c.Cluster), namespace)+fmt.Sprintf(format, args...))
	}
	switch allowed := c.Cluster.Spec.AllowedNamespaces; allowed.From {
	case v1alpha1.NamespacesFromAll:
		return accepted()
	case v1alpha1.NamespacesFromSelector:
		selector, err := metav1.LabelSelectorAsSelector(allowed.Selector)
		if err != nil {
			return refused("correct the selector in its spec.allowedNamespaces (%v).", err)
		}
		have, found := c.NamespaceLabels(namespace)
		if found && selector.Matches(labels.Set(have)) {
			return accepted()
		}
		return refused("give the namespace labels that match %q, or change spec.allowedNamespaces of the WampCluster.", selector)
	default:
		return refused("set from: All or from: Selector in its spec.allowedNamespaces, or use the namespace %s.", c.Cluster.Namespace)
	}
}
