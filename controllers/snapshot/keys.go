package snapshot

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// ObjectKey names a WampRealm, a WampProcedure or a WampService.
type ObjectKey struct {
	Kind string
	types.NamespacedName
}

// RealmKey and ProcedureObjectKey name an object.
func RealmKey(name types.NamespacedName) ObjectKey {
	return ObjectKey{Kind: v1alpha1.KindWampRealm, NamespacedName: name}
}

func ProcedureObjectKey(name types.NamespacedName) ObjectKey {
	return ObjectKey{Kind: v1alpha1.KindWampProcedure, NamespacedName: name}
}

// ProcedureKey is what tells one procedure of a cluster from another.
type ProcedureKey = view.ProcedureKey

// ProcedureKeyOf returns the key of a declared procedure.
func ProcedureKeyOf(p *v1alpha1.WampProcedure) ProcedureKey { return view.ProcedureKeyOf(p) }

// compareAge orders objects by their creation; those of the same second by namespace and name, so
// that everybody sees the same one as the older.
func compareAge(a, b client.Object) int {
	return cmp.Or(
		a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
		compareName(a, b),
	)
}

func compareName(a, b client.Object) int {
	return cmp.Or(strings.Compare(a.GetNamespace(), b.GetNamespace()), strings.Compare(a.GetName(), b.GetName()))
}
