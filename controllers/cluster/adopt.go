package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// ReasonAdopted is the reason of the event about an adopted object.
//
// Uses:
//   - Event: the operator has adopted an object, for example after a restore from a backup. See
//     docs/install.md#backup-and-restore.
const ReasonAdopted = "Adopted"

// errAdopting is returned after a WampCluster has been made the owner of orphaned objects. It ends the reconcile without a
// status update, and the next reconcile finds the adopted objects in the cache.
var errAdopting = errors.New("adopting objects")

// errAdoptionForbidden is returned if the API server forbids setting an owner reference. The admission plugin
// OwnerReferencesPermissionEnforcement requires the delete permission for that change, and by default the operator may not
// delete Secrets or StatefulSets.
var errAdoptionForbidden = errors.New("if the API server enforces permissions on owner references, set the chart value rbac.ownerReferencesEnforced")

// ownedKinds maps the name of each kind that a WampCluster controls to its GroupVersionKind.
var ownedKinds = map[string]schema.GroupVersionKind{
	"Secret":              corev1.SchemeGroupVersion.WithKind("Secret"),
	"ConfigMap":           corev1.SchemeGroupVersion.WithKind("ConfigMap"),
	"Service":             corev1.SchemeGroupVersion.WithKind("Service"),
	"ServiceAccount":      corev1.SchemeGroupVersion.WithKind("ServiceAccount"),
	"StatefulSet":         appsv1.SchemeGroupVersion.WithKind("StatefulSet"),
	"PodDisruptionBudget": policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"),
	"NetworkPolicy":       networkingv1.SchemeGroupVersion.WithKind("NetworkPolicy"),
	"PodMonitor":          resource.PodMonitorKind,
	"Certificate":         resource.CertificateKind,
}

// isOrphan reports whether the operator created an object for a WampCluster of this name, and the object has lost its
// owner, as in a restore from a backup or in kubectl delete --cascade=orphan. The caller checks the object's name.
func isOrphan(object metav1.Object, cluster *v1alpha1.WampCluster) bool {
	return len(object.GetOwnerReferences()) == 0 && object.GetDeletionTimestamp() == nil && hasLabelsOf(object, cluster.Name)
}

func hasLabelsOf(object metav1.Object, cluster string) bool {
	return labels.SelectorFromSet(resource.Labels(cluster)).Matches(labels.Set(object.GetLabels()))
}

// adoptOrphans adopts the WampCluster's objects that have lost their owner reference. It runs before the first reconcile
// reads them, so that keys, salt and Service addresses keep the values that the running routers use. adoptIfNameTaken
// handles orphans that appear later.
func (r *Reconciler) adoptOrphans(ctx context.Context, s *scope) error {
	if s.memory.orphansAdopted {
		return nil
	}
	name := s.name.Name
	configMaps := []string{resource.ConfigName(name)}
	for part := range v1alpha1.MaxSnapshotParts {
		configMaps = append(configMaps, resource.SnapshotName(name, part))
	}
	secrets := []string{resource.GossipSecretName(name), resource.AdminSecretName(name), resource.CredentialsName(name), resource.KeysCopyName(name)}
	var result error
	for _, group := range []struct {
		kind   string
		reader client.Reader
		object client.Object
		names  []string
	}{
		{"Secret", r.Live, &corev1.Secret{}, secrets},
		{"ConfigMap", r.Client, &corev1.ConfigMap{}, configMaps},
		{"Service", r.Client, &corev1.Service{}, resource.ServiceNames(name)},
		{"ServiceAccount", r.Client, &corev1.ServiceAccount{}, []string{resource.ServiceAccountName(name)}},
		{"StatefulSet", r.Client, &appsv1.StatefulSet{}, []string{resource.StatefulSetName(name)}},
		{"PodDisruptionBudget", r.Client, &policyv1.PodDisruptionBudget{}, []string{resource.PodDisruptionBudgetName(name)}},
		{"NetworkPolicy", r.Client, &networkingv1.NetworkPolicy{}, []string{resource.NetworkPolicyName(name)}},
	} {
		for _, objectName := range group.names {
			key := types.NamespacedName{Namespace: s.name.Namespace, Name: objectName}
			object := group.object.DeepCopyObject().(client.Object)
			err := group.reader.Get(ctx, key, object)
			if client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("reading %s %s: %w", group.kind, key, err)
			}
			if err != nil || !isOrphan(object, s.cluster) {
				continue
			}
			_, err = r.adopt(ctx, s, group.kind, key)
			if err != nil {
				return err
			}
			result = errAdopting
		}
	}
	s.memory.orphansAdopted = result == nil
	return result
}

// adoptIfNameTaken adopts the object that err names, if err is a NameTakenError and the object is an orphan. It then returns
// errAdopting. Other errors are returned unchanged.
func (r *Reconciler) adoptIfNameTaken(ctx context.Context, s *scope, err error) error {
	var taken *kubeapi.NameTakenError
	if !errors.As(err, &taken) || taken.Owner != "" {
		return err
	}
	owned, adoptErr := r.adopt(ctx, s, taken.Kind, taken.Name)
	if adoptErr != nil {
		return adoptErr
	}
	if !owned {
		return err
	}
	s.memory.orphansAdopted = false // search again, because a restore creates several orphans
	return errAdopting
}

// adopt makes the WampCluster the controller of the named object, if the object is an orphan. It reports whether the
// WampCluster controls the object afterwards.
func (r *Reconciler) adopt(ctx context.Context, s *scope, kind string, name types.NamespacedName) (bool, error) {
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(ownedKinds[kind])
	err := r.Live.Get(ctx, name, object)
	if err != nil {
		return false, client.IgnoreNotFound(err)
	}
	if !isOrphan(object, s.cluster) {
		return metav1.IsControlledBy(object, s.cluster), nil
	}
	// The cache may not show yet that the WampCluster is being deleted with --cascade=orphan. An object adopted now would be
	// garbage collected with it.
	live := &v1alpha1.WampCluster{}
	err = r.Live.Get(ctx, s.name, live)
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("reading WampCluster %s: %w", s.name, err)
	}
	if err != nil || live.UID != s.cluster.UID || !live.DeletionTimestamp.IsZero() {
		return false, errAdopting
	}

	adopted := object.DeepCopy()
	owner := metav1.NewControllerRef(s.cluster, v1alpha1.GroupVersion.WithKind(v1alpha1.KindWampCluster))
	owner.BlockOwnerDeletion = new(false)
	adopted.OwnerReferences = []metav1.OwnerReference{*owner}
	adopted.ManagedFields = takeOverFields(adopted.ManagedFields)
	err = r.Client.Patch(ctx, adopted, client.MergeFromWithOptions(object, client.MergeFromWithOptimisticLock{}), client.FieldOwner(kubeapi.FieldOwner))
	if kubeapi.Classify(err) == kubeapi.Forbidden {
		return false, fmt.Errorf("%s %s has no owner and cannot be adopted (%s): %w", kind, name, err.Error(), errAdoptionForbidden)
	}
	if err != nil {
		return false, fmt.Errorf("adopting %s %s: %w", kind, name, err)
	}
	ctrl.LoggerFrom(ctx).Info("adopted an object without an owner", "kind", kind, "name", name.Name)
	adopted.SetGroupVersionKind(ownedKinds[kind])
	s.recordEvent(adopted, ReasonAdopted, "Adopt", fmt.Sprintf("Adopted %s %s, which had the labels of this WampCluster and no owner.", kind, name.Name))
	return true, nil
}

// takeOverFields rewrites the managedFields of a restored object so that the operator manages its fields. After a restore,
// the restore tool is their manager, so server-side apply would never remove a field. For example, a node selector that is
// removed from the spec would stay in the StatefulSet. Third-party labels and annotations, such as the backup tool's, are
// left without a manager and remain on the object.
func takeOverFields(entries []metav1.ManagedFieldsEntry) []metav1.ManagedFieldsEntry {
	applied := func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == kubeapi.FieldOwner && e.Operation == metav1.ManagedFieldsOperationApply
	}
	if slices.ContainsFunc(entries, applied) {
		return entries
	}
	for i, entry := range entries {
		var fields map[string]any
		if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		metadata, _ := fields["f:metadata"].(map[string]any)
		labelFields, _ := metadata["f:labels"].(map[string]any)
		if labelFields["f:"+resource.LabelCluster] == nil {
			continue // this field manager did not create the object
		}
		annotationFields, _ := metadata["f:annotations"].(map[string]any)
		maps.DeleteFunc(annotationFields, func(key string, _ any) bool { return !strings.HasPrefix(key, "f:wamp-operator.io/") })
		delete(fields, "f:metadata")
		if len(annotationFields) > 0 {
			fields["f:metadata"] = map[string]any{"f:annotations": annotationFields}
		}
		entries[i].Manager = kubeapi.FieldOwner
		entries[i].Operation = metav1.ManagedFieldsOperationApply
		entries[i].FieldsV1 = kubeapi.Convert[metav1.FieldsV1](fields)
		break
	}
	return entries
}
