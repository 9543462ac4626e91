package kubeapi

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// KindMissingError reports that the API server does not serve a kind, because its CRD is not installed.
type KindMissingError struct {
	Kind schema.GroupVersionKind
	// Again is the time until the next check of whether the kind has been installed.
	Again time.Duration
}

func (e *KindMissingError) Error() string {
	return fmt.Sprintf("the API server does not have the kind %s of %s", e.Kind.Kind, e.Kind.GroupVersion())
}

// Foreign applies objects of third-party kinds whose CRDs may not be installed, such as Certificate and PodMonitor. It polls
// the objects, and polls for missing CRDs, because a watch on a missing kind would keep the manager from starting. It is
// safe for concurrent use.
type Foreign struct {
	// Client writes objects and provides the RESTMapper. Live reads directly from the API server.
	Client client.Client
	Live   client.Reader
	// Every is the interval between checks of whether a missing CRD has been installed.
	Every time.Duration
	Now   func() time.Time

	mu      sync.Mutex
	missing map[schema.GroupVersionKind]time.Time
	applied map[foreignKey]lastApplied
}

type foreignKey struct {
	kind schema.GroupVersionKind
	name types.NamespacedName
}

// lastApplied records the last Apply or Remove of an object: the hash of the desired state, the object that the API server
// returned, and the time. After a Remove, desired is zero.
type lastApplied struct {
	owner   types.UID
	desired [sha256.Size]byte
	object  *unstructured.Unstructured
	at      time.Time
}

// unknownHash is stored as lastApplied.desired while the outcome of a write is unknown. It matches no object's hash, so the
// next call does not skip its request.
var unknownHash = sha256.Sum256(nil)

// Apply applies desired, an object that owner controls, and returns the stored object with its status. If desired is
// unchanged, the result may be cached for up to maxAge. Apply returns a *KindMissingError if the CRD is not installed, and a
// *NameTakenError if owner does not control the existing object.
func (f *Foreign) Apply(ctx context.Context, owner client.Object, desired *unstructured.Unstructured, maxAge time.Duration) (*unstructured.Unstructured, error) {
	key := foreignKey{kind: desired.GroupVersionKind(), name: client.ObjectKeyFromObject(desired)}
	data, err := json.Marshal(desired)
	if err != nil {
		return nil, fmt.Errorf("marshalling %s %s: %w", key.kind.Kind, key.name, err)
	}
	next := lastApplied{owner: owner.GetUID(), desired: sha256.Sum256(data), at: f.Now()}
	last := f.loadRecord(key)
	same := last.owner == next.owner && last.desired == next.desired
	if same && next.at.Sub(last.at) < maxAge {
		return last.object, nil
	}
	if err := f.checkInstalled(key.kind); err != nil {
		return nil, err
	}
	current, err := f.read(ctx, key)
	if err != nil {
		return nil, err
	}
	if current != nil {
		if err := controlledBy(current, owner, objectKey{kind: key.kind.Kind, name: key.name}); err != nil {
			return nil, err
		}
	}
	if !same || current == nil || current.GetResourceVersion() != last.object.GetResourceVersion() {
		current = desired.DeepCopy()
		// A write that returns an error may still have been stored.
		f.storeRecord(key, lastApplied{owner: next.owner, at: next.at, desired: unknownHash})
		err := f.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(current), client.FieldOwner(FieldOwner), client.ForceOwnership)
		if apierrors.IsNotFound(err) {
			return nil, f.markMissing(key.kind) // an apply creates a missing object, so NotFound means that the CRD is gone
		}
		if err != nil {
			return nil, fmt.Errorf("applying %s %s: %w", key.kind.Kind, key.name, err)
		}
	}
	next.object = current
	f.storeRecord(key, next)
	return current, nil
}

// Remove deletes the named object if owner controls it. Repeated calls for the same owner send no request, because only the
// operator would recreate the object.
func (f *Foreign) Remove(ctx context.Context, owner client.Object, kind schema.GroupVersionKind, name types.NamespacedName) error {
	key := foreignKey{kind: kind, name: name}
	if last := f.loadRecord(key); last.owner == owner.GetUID() && last.desired == [sha256.Size]byte{} {
		return nil
	}
	if err := f.checkInstalled(kind); err != nil {
		return err
	}
	current, err := f.read(ctx, key)
	if err != nil {
		return err
	}
	if current != nil {
		if err := remove(ctx, f.Client, owner, current, kind.Kind); err != nil {
			return err
		}
	}
	f.storeRecord(key, lastApplied{owner: owner.GetUID(), at: f.Now()})
	return nil
}

// Forget drops the records of all applied objects of the WampCluster with the UID owner.
func (f *Foreign) Forget(owner types.UID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key, s := range f.applied {
		if s.owner == owner {
			delete(f.applied, key)
		}
	}
}

// checkInstalled returns a *KindMissingError if the API server does not serve kind. That result is cached for f.Every.
func (f *Foreign) checkInstalled(kind schema.GroupVersionKind) error {
	f.mu.Lock()
	since, missing := f.missing[kind]
	f.mu.Unlock()
	if again := f.Every - f.Now().Sub(since); missing && again > 0 {
		return &KindMissingError{Kind: kind, Again: again}
	}
	_, err := f.Client.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	switch {
	case meta.IsNoMatchError(err):
		return f.markMissing(kind)
	case err != nil:
		return fmt.Errorf("discovering the kind %s of %s: %w", kind.Kind, kind.GroupVersion(), err)
	}
	return nil
}

func (f *Foreign) markMissing(kind schema.GroupVersionKind) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.missing == nil {
		f.missing = map[schema.GroupVersionKind]time.Time{}
	}
	f.missing[kind] = f.Now()
	for key := range f.applied {
		if key.kind == kind {
			delete(f.applied, key) // deleting a CRD deletes its objects
		}
	}
	return &KindMissingError{Kind: kind, Again: f.Every}
}

// read returns the object from the API server, or nil if it does not exist.
func (f *Foreign) read(ctx context.Context, key foreignKey) (*unstructured.Unstructured, error) {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(key.kind)
	switch err := f.Live.Get(ctx, key.name, object); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case meta.IsNoMatchError(err):
		return nil, f.markMissing(key.kind)
	case err != nil:
		return nil, fmt.Errorf("reading %s %s: %w", key.kind.Kind, key.name, err)
	}
	return object, nil
}

func (f *Foreign) loadRecord(key foreignKey) lastApplied {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.applied[key]
}

func (f *Foreign) storeRecord(key foreignKey, s lastApplied) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.applied == nil {
		f.applied = map[foreignKey]lastApplied{}
	}
	f.applied[key] = s
	delete(f.missing, key.kind)
}
