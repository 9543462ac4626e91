package kubeapi

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// Object is an apply configuration of one object.
type Object interface {
	runtime.ApplyConfiguration
	GetName() *string
	GetNamespace() *string
}

// NameTakenError reports that an object with the desired name already exists and is not controlled by the WampCluster. Owner
// is its controller, or "". Collected is true if that controller is a deleted WampCluster of the same name.
type NameTakenError struct {
	Kind      string
	Name      types.NamespacedName
	Owner     string
	Collected bool
}

func (e *NameTakenError) Error() string {
	if e.Collected {
		return fmt.Sprintf("%s %s still belongs to a deleted %s: it is recreated when the garbage collector has removed it", e.Kind, e.Name, e.Owner)
	}
	if e.Owner != "" {
		return fmt.Sprintf("%s %s belongs to %s: rename one of the two", e.Kind, e.Name, e.Owner)
	}
	return fmt.Sprintf("%s %s already exists and was not created by the operator: delete it, or rename the WampCluster", e.Kind, e.Name)
}

// Applier applies owned objects. It skips the request if neither the desired nor the stored object has changed since the
// last apply. It is safe for concurrent use.
type Applier struct {
	// Client reads from the cache, which holds the operator's own objects only.
	Client client.Client
	// Live reads from the API server: an object that the cache does not hold may still exist.
	Live client.Reader

	mu      sync.Mutex
	applied map[objectKey]applyRecord
}

type objectKey struct {
	kind string
	name types.NamespacedName
}

// applyRecord holds the hash of the last applied configuration of an object, and the resulting resourceVersion. While both
// are unchanged, the object need not be applied again.
type applyRecord struct {
	owner   types.UID
	desired [sha256.Size]byte
	version string
}

// Apply applies desired, an object that owner controls. current must be an empty object of the same type, and is filled from
// the cache. Apply returns a *NameTakenError if the object exists and owner does not control it.
func (a *Applier) Apply(ctx context.Context, owner client.Object, desired Object, current client.Object) error {
	gvk, err := apiutil.GVKForObject(current, a.Client.Scheme())
	if err != nil {
		return err
	}
	key := objectKey{kind: gvk.Kind, name: types.NamespacedName{Namespace: *desired.GetNamespace(), Name: *desired.GetName()}}
	data, err := json.Marshal(desired)
	if err != nil {
		return fmt.Errorf("marshalling %s %s: %w", key.kind, key.name, err)
	}
	next := applyRecord{owner: owner.GetUID(), desired: sha256.Sum256(data)}

	exists := true
	err = a.Client.Get(ctx, key.name, current)
	switch {
	case err == nil:
		if err := controlledBy(current, owner, key); err != nil {
			return err
		}
		next.version = current.GetResourceVersion()
		if a.loadRecord(key) == next {
			return nil
		}
	case apierrors.IsNotFound(err):
		foreign := &metav1.PartialObjectMetadata{}
		foreign.SetGroupVersionKind(gvk)
		if err := a.Live.Get(ctx, key.name, foreign); err == nil {
			if err := controlledBy(foreign, owner, key); err != nil {
				return err
			}
		} else if !apierrors.IsNotFound(err) {
			return fmt.Errorf("reading %s %s: %w", key.kind, key.name, err)
		} else {
			exists = false
		}
	default:
		return fmt.Errorf("reading %s %s: %w", key.kind, key.name, err)
	}

	err = a.Client.Apply(ctx, desired, client.FieldOwner(FieldOwner), client.ForceOwnership)
	if Classify(err) == InvalidSpec && exists && a.replaceSpec(ctx, current, key, data) {
		err = a.Client.Apply(ctx, desired, client.FieldOwner(FieldOwner), client.ForceOwnership)
	}
	if err != nil {
		return fmt.Errorf("applying %s %s: %w", key.kind, key.name, err)
	}
	if next.version, err = resourceVersion(desired); err != nil {
		return err
	}
	a.storeRecord(key, next)
	return nil
}

// replaceSpec overwrites the object's whole spec with the spec in desired, and reports whether that succeeded. Server-side
// apply keeps fields that others have added, which can make the result invalid: a second port with the same name, or
// minAvailable together with maxUnavailable.
func (a *Applier) replaceSpec(ctx context.Context, current client.Object, key objectKey, desired []byte) bool {
	var parts struct {
		Spec json.RawMessage `json:"spec"`
	}
	if json.Unmarshal(desired, &parts) != nil || parts.Spec == nil {
		return false
	}
	patch := fmt.Appendf(nil, `[{"op":"replace","path":"/spec","value":%s}]`, parts.Spec)
	object := current.DeepCopyObject().(client.Object)
	object.SetNamespace(key.name.Namespace)
	object.SetName(key.name.Name)
	if a.Client.Patch(ctx, object, client.RawPatch(types.JSONPatchType, patch), client.FieldOwner(FieldOwner)) != nil {
		return false
	}
	// Remove the managedFields entry that the patch has created. Otherwise it would co-own the fields, and no later apply
	// could remove them.
	release := client.MergeFrom(object.DeepCopyObject().(client.Object))
	object.SetManagedFields(slices.DeleteFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == FieldOwner && entry.Operation == metav1.ManagedFieldsOperationUpdate
	}))
	if err := a.Client.Patch(ctx, object, release, client.FieldOwner(FieldOwner)); err != nil {
		log.FromContext(ctx).Error(err, "releasing the fields of a replaced spec", "kind", key.kind, "name", key.name.Name)
	}
	return true
}

// Refused returns the API server's error within err if the object was rejected as invalid, and otherwise nil. Such an error
// needs a corrected spec, not a retry.
func Refused(err error) error {
	switch Classify(err) {
	case Invalid, InvalidSpec, Unmergeable:
		status, _ := errors.AsType[*apierrors.StatusError](err)
		return status
	default:
		return nil
	}
}

// Forget drops the records of all applied objects of the WampCluster with the UID owner.
func (a *Applier) Forget(owner types.UID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for key, record := range a.applied {
		if record.owner == owner {
			delete(a.applied, key)
		}
	}
}

func (a *Applier) loadRecord(key objectKey) applyRecord {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.applied[key]
}

func (a *Applier) storeRecord(key objectKey, next applyRecord) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.applied == nil {
		a.applied = map[objectKey]applyRecord{}
	}
	a.applied[key] = next
}

func controlledBy(object metav1.Object, owner client.Object, key objectKey) error {
	controller := metav1.GetControllerOf(object)
	switch {
	case controller == nil:
		return &NameTakenError{Kind: key.kind, Name: key.name}
	case controller.UID == owner.GetUID():
		return nil
	}
	return &NameTakenError{
		Kind: key.kind, Name: key.name,
		Owner:     controller.Kind + " " + controller.Name,
		Collected: controller.Name == owner.GetName() && controller.Kind == "WampCluster",
	}
}

// resourceVersion returns the resourceVersion that the API server's response has stored in applied. It goes through JSON,
// because apply configurations have no getter for that field.
func resourceVersion(applied Object) (string, error) {
	data, err := json.Marshal(applied)
	if err != nil {
		return "", err
	}
	var object metav1.PartialObjectMetadata
	if err := json.Unmarshal(data, &object); err != nil {
		return "", err
	}
	return object.ResourceVersion, nil
}
