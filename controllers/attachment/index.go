package attachment

import (
	"context"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// This file defines the field indexes of the manager's cache.

const (
	// ClusterIndex indexes WampRealms, WampProcedures and WampServices by the WampCluster that they refer to.
	ClusterIndex = "cluster"
	// ProcedureIndex indexes WampProcedures by WampCluster, realm, URI and match policy.
	ProcedureIndex = "procedure"
)

// AddIndexes registers the indexes ClusterIndex and ProcedureIndex with indexer.
func AddIndexes(ctx context.Context, indexer client.FieldIndexer) error {
	if err := indexer.IndexField(ctx, &v1alpha1.WampRealm{}, ClusterIndex, func(o client.Object) []string {
		return []string{ByCluster(o.(*v1alpha1.WampRealm).Spec.ClusterRef.Key(o.GetNamespace()))}
	}); err != nil {
		return err
	}
	if err := indexer.IndexField(ctx, &v1alpha1.WampProcedure{}, ClusterIndex, func(o client.Object) []string {
		return []string{ByCluster(o.(*v1alpha1.WampProcedure).Spec.ClusterRef.Key(o.GetNamespace()))}
	}); err != nil {
		return err
	}
	if err := indexer.IndexField(ctx, &v1alpha1.WampService{}, ClusterIndex, func(o client.Object) []string {
		return []string{ByCluster(o.(*v1alpha1.WampService).Spec.ClusterRef.Key(o.GetNamespace()))}
	}); err != nil {
		return err
	}
	return indexer.IndexField(ctx, &v1alpha1.WampProcedure{}, ProcedureIndex, func(o client.Object) []string {
		p := o.(*v1alpha1.WampProcedure)
		return []string{ByProcedure(p.Spec.ClusterRef.Key(p.Namespace), view.ProcedureKeyOf(p))}
	})
}

// Services returns the selected WampServices. They share memory with the cache, and must not be modified.
func Services(ctx context.Context, cache client.Reader, selected ...client.ListOption) ([]v1alpha1.WampService, error) {
	var list v1alpha1.WampServiceList
	err := cache.List(ctx, &list, append(selected, client.UnsafeDisableDeepCopy)...)
	return list.Items, err
}

// ByCluster returns the key of a WampCluster in the index ClusterIndex.
func ByCluster(cluster types.NamespacedName) string { return cluster.String() }

// ByProcedure returns the key of a procedure in the index ProcedureIndex. Spaces are safe separators, because no part contains
// white space.
func ByProcedure(cluster types.NamespacedName, key view.ProcedureKey) string {
	return cluster.String() + " " + key.Realm + " " + key.URI + " " + string(key.Match)
}
