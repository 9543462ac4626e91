package kubeapi

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// Remove deletes the named object if owner controls it. current must be an empty object of the same type. Remove looks only
// in the cache, so the caller must watch that type and call Remove again when the object appears.
func (a *Applier) Remove(ctx context.Context, owner client.Object, name types.NamespacedName, current client.Object) error {
	gvk, err := apiutil.GVKForObject(current, a.Client.Scheme())
	if err != nil {
		return err
	}
	err = a.Client.Get(ctx, name, current)
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("reading %s %s: %w", gvk.Kind, name, err)
	}
	return remove(ctx, a.Client, owner, current, gvk.Kind)
}

// remove deletes object if owner controls it. A UID precondition protects a newer object with the same name.
func remove(ctx context.Context, c client.Client, owner, object client.Object, kind string) error {
	if !metav1.IsControlledBy(object, owner) || !object.GetDeletionTimestamp().IsZero() {
		return nil
	}
	uid := object.GetUID()
	err := c.Delete(ctx, object, client.Preconditions{UID: &uid})
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("deleting %s %s: %w", kind, client.ObjectKeyFromObject(object), err)
}
