package snapshot

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ObjectKey names a WampRealm, a WampProcedure or a WampService.
type ObjectKey struct {
	Kind string
	types.NamespacedName
}

// RealmKey and ProcedureObjectKey return the ObjectKey of a WampRealm and of a WampProcedure.
func RealmKey(name types.NamespacedName) ObjectKey {
	return ObjectKey{Kind: v1alpha1.KindWampRealm, NamespacedName: name}
}

func ProcedureObjectKey(name types.NamespacedName) ObjectKey {
	return ObjectKey{Kind: v1alpha1.KindWampProcedure, NamespacedName: name}
}

// compareAge orders objects by creationTimestamp, oldest first. Ties are broken by namespace and name, so that the order is
// deterministic.
func compareAge(a, b client.Object) int {
	return cmp.Or(
		a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
		compareName(a, b),
	)
}

func compareName(a, b client.Object) int {
	return cmp.Or(strings.Compare(a.GetNamespace(), b.GetNamespace()), strings.Compare(a.GetName(), b.GetName()))
}
