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
	// ReasonAccepted has these uses:
	//   - Resource Accepted: the WampCluster accepts the resource. The message may have warnings.
	ReasonAccepted = "Accepted"
	// ReasonClusterNotFound has these uses:
	//   - Resource Accepted: there is no such WampCluster.
	ReasonClusterNotFound = "ClusterNotFound"
	// ReasonOtherOperator has these uses:
	//   - Resource Accepted: another operator manages the namespace of the WampCluster. See docs/install.md#several-operators.
	ReasonOtherOperator = "OtherOperator"
	// ReasonNamespaceNotAllowed has these uses:
	//   - Resource Accepted: `spec.allowedNamespaces` of the WampCluster does not include this namespace, or the WampRealm does
	//     not let this namespace declare procedures. See docs/security.md#several-namespaces.
	ReasonNamespaceNotAllowed = "NamespaceNotAllowed"
	// ReasonRealmNotDeclared has these uses:
	//   - Resource Accepted: no accepted WampRealm declares the realm of this procedure.
	ReasonRealmNotDeclared = "RealmNotDeclared"
	// ReasonConflict has these uses:
	//   - Resource Accepted: an older object, named in the message, declares the same thing. Delete one of the two.
	ReasonConflict = "Conflict"
	// ReasonInvalid has these uses:
	//   - Resource Accepted: the resource has an invalid value or is too large; the message names the field or the size. See
	//     docs/security.md#several-namespaces.
	ReasonInvalid = "Invalid"
	// ReasonTooLarge has these uses:
	//   - Resource Accepted: the resource has an invalid value or is too large; the message names the field or the size. See
	//     docs/security.md#several-namespaces.
	ReasonTooLarge = "TooLarge"
	// ReasonUnsupported has these uses:
	//   - Resource Accepted: a running router is too old for the field that the message names. Remove the field, or upgrade the
	//     routers. See docs/upgrade.md.
	ReasonUnsupported = "Unsupported"
)

func accepted() conditions.State {
	return conditions.True(ReasonAccepted, "Accepted by the WampCluster.")
}

// ClusterNotFound returns the Accepted condition for an object whose WampCluster does not exist.
func ClusterNotFound(cluster types.NamespacedName) conditions.State {
	return conditions.False(ReasonClusterNotFound, fmt.Sprintf(
		"WampCluster %s not found: create it, or recreate this object with the name of an existing WampCluster in spec.clusterRef.", cluster))
}

// OtherOperator returns the Accepted condition for an object whose WampCluster is managed by another operator, named owner.
// That operator does not serve objects from this operator's namespaces.
func OtherOperator(cluster types.NamespacedName, owner string) conditions.State {
	return conditions.False(ReasonOtherOperator, fmt.Sprintf(
		"WampCluster %s is managed by the operator in namespace %s, and this object by another operator: both namespaces need the same operator.", cluster, owner))
}

func realmNotDeclared(realm string, cluster types.NamespacedName) conditions.State {
	return conditions.False(ReasonRealmNotDeclared, fmt.Sprintf(
		"No accepted WampRealm of WampCluster %s declares the realm %q: create a WampRealm with spec.realm %q.",
		cluster, realm, realm))
}

// httpOutsideRealmNamespace returns the Accepted condition for a WampProcedure with spec.http that is not in its WampRealm's
// namespace. Such a procedure is refused, because it would receive calls, even those meant for an authenticator, without any
// permission in the realm.
func httpOutsideRealmNamespace(realm *v1alpha1.WampRealm) conditions.State {
	return conditions.False(ReasonNamespaceNotAllowed, fmt.Sprintf(
		"A WampProcedure with spec.http has to be in the namespace of its WampRealm: create it in the namespace %s.", realm.Namespace))
}

// refusal returns a False Accepted condition whose message quotes err.
func refusal(reason string, err error) conditions.State {
	return conditions.False(reason, fmt.Sprintf("The object is not served: %.2000v.", err))
}

// loseTo returns the Accepted condition for an object that conflicts with an older one, and adds that one to
// Snapshot.Winners. claim completes a sentence whose subject is the older object.
func (c *compilation) loseTo(kind string, older metav1.Object, claim string) conditions.State {
	winner := ObjectKey{Kind: kind, Namespace: older.GetNamespace(), Name: older.GetName()}
	c.snapshot.Winners = append(c.snapshot.Winners, winner)
	return conditions.False(ReasonConflict, fmt.Sprintf("The older %s %s %s.", kind, winner.NamespacedName, claim))
}

// realmNameStillInUse returns the Accepted condition for a WampRealm whose realm name some routers may still serve for another
// namespace.
func realmNameStillInUse(realm, namespace string) conditions.State {
	return conditions.False(ReasonConflict, fmt.Sprintf(
		"The realm %q belonged to the namespace %s, and not all running routers have removed it yet: if this persists, see the condition Programmed of the WampCluster.",
		realm, namespace))
}

// ClusterInfo holds the facts about a WampCluster that are needed to compile its snapshot, such as its allowed namespaces
// and its size.
type ClusterInfo struct {
	Cluster *v1alpha1.WampCluster
	// Partition is the partition policy to give to the routers. The spec alone does not decide it.
	Partition Partition
	// Routers is the number of routers among which a majority is counted. It can differ from spec.replicas during scaling:
	// for example, a router is normally counted until it has stopped.
	Routers int32
	// RoutersSerial grows with each change of Routers, so that returning to an earlier number does not reproduce an earlier
	// snapshot hash. If it is 0, the snapshot contains no serial.
	RoutersSerial uint64
	// NamespaceLabels returns the labels of a namespace, and false if the namespace does not exist. It is called only if
	// spec.allowedNamespaces uses a selector.
	NamespaceLabels func(namespace string) (map[string]string, bool)
	// Unsupported lists the fields and values for which running routers have refused a snapshot.
	Unsupported []Unsupported
	// RealmNamespaces maps each realm that a router may still serve to the namespace of its WampRealm; see
	// [Store.RealmNamespaces].
	RealmNamespaces map[string]string
}

// Admits returns an Accepted condition that says whether spec.allowedNamespaces lets objects in namespace refer to the
// cluster.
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
