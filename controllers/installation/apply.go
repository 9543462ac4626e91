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
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// LabelAppliedFrom has the name of the ConfigMap that an object was applied from.
	LabelAppliedFrom = "wamp-operator.io/applied-from"
	// fieldOwner of what Apply sets. A field that the manifests leave out is anybody's, for example
	// spec.replicas for an autoscaler.
	fieldOwner = client.FieldOwner("wamp-operator-apply")
)

// kinds that Apply takes, in the order in which it applies them.
var kinds = []string{"WampCluster", "WampRealm", "WampService", "WampProcedure"}

// ManifestsKey is the key of the ConfigMap that has all manifests. They are one value, since helm leaves
// keys in a ConfigMap that came with an upgrade that failed.
const ManifestsKey = "manifests.yaml"

// Apply creates or updates the objects whose manifests are in a ConfigMap, in the ConfigMap's namespace. It deletes
// the objects of an earlier version of the ConfigMap that are no longer listed. The ConfigMap becomes the owner of the
// objects and of the Job with the same name, so Kubernetes deletes them with the ConfigMap.
// Apply calls say with a line of progress for each object.
//
// It waits, until the context ends, for the kinds to be served.
func Apply(ctx context.Context, c client.Client, name types.NamespacedName, say func(string)) error {
	owner := &corev1.ConfigMap{}
	if err := until(ctx, func(ctx context.Context) error { return c.Get(ctx, name, owner) }); err != nil {
		return fmt.Errorf("reading the ConfigMap %s: %w", name, err)
	}
	if err := ownJob(ctx, c, owner); err != nil {
		say("the Job " + owner.Name + " gets no owner, and stays when the ConfigMap is deleted: " + err.Error())
	}
	wanted, err := manifests(owner)
	if err != nil {
		return refusal(err.Error())
	}
	for _, object := range wanted {
		what := object.GetKind() + " " + object.GetName()
		if err := until(ctx, func(ctx context.Context) error { return apply(ctx, c, owner, object.DeepCopy()) }); err != nil {
			return fmt.Errorf("applying %s: %w", what, err)
		}
		say(what + " applied")
	}
	// Last, so that a procedure that got another name is declared at every moment.
	return prune(ctx, c, owner, wanted, say)
}

// ownJob makes the ConfigMap the owner of the Job that has its name, the one of the chart that Apply runs in.
// helm deletes a hook that failed only before it runs the same hook again, which a rollback to a release
// without that hook never does.
func ownJob(ctx context.Context, c client.Client, owner *corev1.ConfigMap) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"ownerReferences": ownerReferences(owner)}})
	if err != nil {
		return err
	}
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: owner.Namespace, Name: owner.Name}}
	// Strategic: references that others have set are kept.
	return client.IgnoreNotFound(c.Patch(ctx, job, client.RawPatch(types.StrategicMergePatchType, patch)))
}

func ownerReferences(owner *corev1.ConfigMap) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID}}
}

// manifests reads and checks what is in the ConfigMap.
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
		if is := object.GetNamespace(); is != "" && is != owner.Namespace {
			return nil, fmt.Errorf("%s %s has the namespace %s, but it must be in %s: remove metadata.namespace",
				object.GetKind(), object.GetName(), is, owner.Namespace)
		}
		object.SetNamespace(owner.Namespace)
		objects = append(objects, object)
	}
	slices.SortStableFunc(objects, func(a, b *unstructured.Unstructured) int {
		return slices.Index(kinds, a.GetKind()) - slices.Index(kinds, b.GetKind())
	})
	return objects, nil
}

// apply never takes an object over that somebody else made: that one would be deleted with the release.
func apply(ctx context.Context, c client.Client, owner *corev1.ConfigMap, object *unstructured.Unstructured) error {
	there := &unstructured.Unstructured{}
	there.SetGroupVersionKind(object.GroupVersionKind())
	err := c.Get(ctx, client.ObjectKeyFromObject(object), there)
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	if err == nil && !owned(there, owner) && there.GetLabels()[LabelAppliedFrom] != owner.Name {
		return refusal("it already exists and was not created by this release: delete it, label it " + LabelAppliedFrom + "=" + owner.Name + " to adopt it, or choose another name")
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

// prune deletes what the ConfigMap owns and no longer names. An object of the label alone is left: it
// belongs to a ConfigMap of the same name that is no more, and Kubernetes deletes it.
func prune(ctx context.Context, c client.Client, owner *corev1.ConfigMap, wanted []*unstructured.Unstructured, say func(string)) error {
	for _, kind := range kinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind + "List"))
		err := until(ctx, func(ctx context.Context) error {
			err := c.List(ctx, list, client.InNamespace(owner.Namespace), client.MatchingLabels{LabelAppliedFrom: owner.Name})
			if kind == v1alpha1.KindWampService && meta.IsNoMatchError(err) {
				return nil // CRDs that are managed apart from the chart may be those of an earlier release
			}
			return err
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
			say(kind + " " + object.GetName() + " deleted")
		}
	}
	return nil
}
