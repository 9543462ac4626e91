package installation

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// LabelAppliedFrom is the label whose value names the ConfigMap from which an object was applied.
	LabelAppliedFrom = "wamp-operator.io/applied-from"
	// fieldOwner is Apply's field manager. Other clients may manage the fields that the manifests omit, such as an
	// autoscaler with spec.replicas.
	fieldOwner = client.FieldOwner("wamp-operator-apply")
)

// kinds lists the kinds that Apply accepts, in the order in which it applies them.
var kinds = []string{"WampCluster", "WampRealm", "WampService", "WampProcedure"}

// ManifestsKey is the ConfigMap key that holds all manifests. They share one key, because Helm does not remove the keys that
// a failed upgrade has added to a ConfigMap.
const ManifestsKey = "manifests.yaml"

// Apply creates or updates the objects whose manifests are in a ConfigMap, in the ConfigMap's namespace. It deletes the
// objects of an earlier version of the ConfigMap that are no longer listed. The ConfigMap becomes the owner of the objects
// and of the Job with the same name, so Kubernetes deletes them with the ConfigMap. Apply calls progress with one line for
// each object.
//
// Apply waits for the CRDs to be served, until ctx is done.
func Apply(ctx context.Context, c client.Client, name types.NamespacedName, progress func(string)) error {
	owner := &corev1.ConfigMap{}
	if err := retryUntilDone(ctx, func(ctx context.Context) error { return c.Get(ctx, name, owner) }); err != nil {
		return fmt.Errorf("reading the ConfigMap %s: %w", name, err)
	}
	if err := ownJob(ctx, c, owner); err != nil {
		progress("the Job " + owner.Name + " gets no owner, and stays when the ConfigMap is deleted: " + err.Error())
	}
	wanted, err := manifests(owner)
	if err != nil {
		return permanentError(err.Error())
	}
	for _, object := range wanted {
		description := object.GetKind() + " " + object.GetName()
		if err := retryUntilDone(ctx, func(ctx context.Context) error { return apply(ctx, c, owner, object.DeepCopy()) }); err != nil {
			return fmt.Errorf("applying %s: %w", description, err)
		}
		progress(description + " applied")
	}
	// Prune last, so that a procedure stays declared while its WampProcedure is being renamed.
	return prune(ctx, c, owner, wanted, progress)
}

// ownJob makes the ConfigMap the owner of the Job with the same name, which is the Helm hook that runs Apply. Helm deletes a
// failed hook only before it runs the same hook again. Without an owner, the Job would remain after a rollback to a release
// without that hook.
func ownJob(ctx context.Context, c client.Client, owner *corev1.ConfigMap) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"ownerReferences": ownerReferences(owner)}})
	if err != nil {
		return err
	}
	job := &batchv1.Job{Namespace: owner.Namespace, Name: owner.Name}
	// A strategic merge patch keeps the Job's other owner references.
	return client.IgnoreNotFound(c.Patch(ctx, job, client.RawPatch(types.StrategicMergePatchType, patch)))
}

func ownerReferences(owner *corev1.ConfigMap) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID}}
}

// manifests parses and validates the objects in the ConfigMap, and returns them in the order of kinds.
func manifests(owner *corev1.ConfigMap) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	reader := utilyaml.NewYAMLReader(bufio.NewReader(strings.NewReader(owner.Data[ManifestsKey])))
	for n := 1; ; n++ {
		document, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		object := &unstructured.Unstructured{}
		if err == nil {
			err = yaml.Unmarshal(document, &object.Object)
		}
		if err != nil {
			return nil, fmt.Errorf("document %d of %s: %w", n, ManifestsKey, err)
		}
		if len(object.Object) == 0 {
			continue
		}
		if object.GetAPIVersion() != v1alpha1.GroupVersion.String() || !slices.Contains(kinds, object.GetKind()) {
			return nil, fmt.Errorf("document %d of %s has the kind %s of %s: use WampCluster, WampRealm, WampProcedure or WampService of %s",
				n, ManifestsKey, object.GetKind(), object.GetAPIVersion(), v1alpha1.GroupVersion)
		}
		if object.GetName() == "" {
			return nil, fmt.Errorf("document %d of %s has no metadata.name", n, ManifestsKey)
		}
		if namespace := object.GetNamespace(); namespace != "" && namespace != owner.Namespace {
			return nil, fmt.Errorf("%s %s has the namespace %s, but it must be in %s: remove metadata.namespace",
				object.GetKind(), object.GetName(), namespace, owner.Namespace)
		}
		object.SetNamespace(owner.Namespace)
		objects = append(objects, object)
	}
	slices.SortStableFunc(objects, func(a, b *unstructured.Unstructured) int {
		return slices.Index(kinds, a.GetKind()) - slices.Index(kinds, b.GetKind())
	})
	return objects, nil
}

// apply applies object with the ConfigMap as its owner. It refuses to take over an object that someone else has created,
// because uninstalling the Helm release would then delete that object.
func apply(ctx context.Context, c client.Client, owner *corev1.ConfigMap, object *unstructured.Unstructured) error {
	existing := &unstructured.Unstructured{}
	existing.SetGroupVersionKind(object.GroupVersionKind())
	err := c.Get(ctx, client.ObjectKeyFromObject(object), existing)
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	if err == nil && !owned(existing, owner) && existing.GetLabels()[LabelAppliedFrom] != owner.Name {
		return permanentError("it already exists and was not created by this release: delete it, label it " + LabelAppliedFrom + "=" + owner.Name + " to adopt it, or choose another name")
	}
	labels := object.GetLabels()
	if labels == nil {
		labels = map[string]string{}
	}
	labels[LabelAppliedFrom] = owner.Name
	object.SetLabels(labels)
	object.SetOwnerReferences(ownerReferences(owner))
	return c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), fieldOwner, client.ForceOwnership)
}

func owned(object *unstructured.Unstructured, owner *corev1.ConfigMap) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == owner.UID })
}

// prune deletes the objects that the ConfigMap owns and that are not in wanted. It skips objects that have LabelAppliedFrom
// but no owner reference to this ConfigMap. They belong to a deleted ConfigMap of the same name, and will be garbage
// collected.
func prune(ctx context.Context, c client.Client, owner *corev1.ConfigMap, wanted []*unstructured.Unstructured, progress func(string)) error {
	for _, kind := range kinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind + "List"))
		err := retryUntilDone(ctx, func(ctx context.Context) error {
			return c.List(ctx, list, client.InNamespace(owner.Namespace), client.MatchingLabels{LabelAppliedFrom: owner.Name})
		})
		if err != nil {
			return fmt.Errorf("listing the applied objects: %w", err)
		}
		for i := range list.Items {
			object := &list.Items[i]
			named := slices.ContainsFunc(wanted, func(w *unstructured.Unstructured) bool {
				return w.GetKind() == kind && w.GetName() == object.GetName()
			})
			if named || !owned(object, owner) {
				continue
			}
			if err := client.IgnoreNotFound(c.Delete(ctx, object)); err != nil {
				return fmt.Errorf("deleting %s %s: %w", kind, object.GetName(), err)
			}
			progress(kind + " " + object.GetName() + " deleted")
		}
	}
	return nil
}
