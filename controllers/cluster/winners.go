package cluster

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// conflicts caches the record of which object has won each conflict between duplicate declarations; see winnerrecord.go.
type conflicts struct {
	// stored is the last read content of the ConfigMap that lists the winners of conflicts between duplicate declarations,
	// or "" if it did not exist.
	stored string
	// written is the content that this operator last wrote to the ConfigMap that lists the winners of conflicts between
	// duplicate declarations.
	written string
	// record lists the objects that currently take precedence over a duplicate declaration. It is newer than its ConfigMap
	// until writeConflictWinners has stored it.
	record winnerRecord
}

// readConflictWinners reads the ConfigMap that records which of two duplicate declarations takes precedence. It triggers a
// recompilation of the snapshot if someone else has edited the ConfigMap, or if a listed object was not restored from a
// backup within restoreWindow.
func (r *Reconciler) readConflictWinners(ctx context.Context, s *scope) error {
	m := &s.memory.conflicts
	current := &corev1.ConfigMap{}
	name := conflictWinnersName(s.name)
	err := r.Client.Get(ctx, name, current)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading ConfigMap %s: %w", name, err)
	}
	stored := ""
	if err == nil && hasLabelsOf(current, s.name.Name) {
		stored = current.Data[winnersFile]
	}
	overdue := len(m.record.NotYetRestored(s.cluster)) > 0 && !s.now.Before(restoreDeadline(s.cluster))
	edited := stored != m.stored && stored != m.written
	m.stored = stored
	if edited {
		m.record = parseWinners(stored)
	}
	if edited || overdue {
		s.memory.dirty.Store(true)
	}
	return nil
}

func restoreDeadline(cluster *v1alpha1.WampCluster) time.Time {
	return cluster.CreationTimestamp.Add(restoreWindow)
}

// compileWithConflictWinners compiles a snapshot in which the winners of earlier conflicts win again, even after a restore from a
// backup. The older object wins a conflict, so it sets their creationTimestamp to the recorded value. It also adds new
// winners to the record in memory.
func compileWithConflictWinners(s *scope, info snapshot.ClusterInfo, realms []v1alpha1.WampRealm, procedures []v1alpha1.WampProcedure, services []v1alpha1.WampService) *snapshot.Snapshot {
	objects := make(map[winnerKey]winnerObject, len(realms)+len(procedures)+len(services))
	add := func(kind string, meta *metav1.ObjectMeta, realm string) {
		objects[winnerKey{Kind: kind, Namespace: meta.Namespace, Name: meta.Name}] = winnerObject{Meta: meta, Realm: realm}
	}
	for i := range realms {
		add(v1alpha1.KindWampRealm, &realms[i].ObjectMeta, realms[i].Spec.Realm)
	}
	for i := range procedures {
		add(v1alpha1.KindWampProcedure, &procedures[i].ObjectMeta, procedures[i].Spec.Realm)
	}
	for i := range services {
		add(v1alpha1.KindWampService, &services[i].ObjectMeta, services[i].Spec.Realm)
	}
	record := s.memory.conflicts.record.Restore(s.cluster, objects, s.now)

	// Reserve the realm name of a winning WampRealm that has not been restored yet. Otherwise its clients would meanwhile
	// join the realm of the WampRealm that lost the conflict.
	reserved := map[string]winnerEntry{}
	for _, entry := range record.NotYetRestored(s.cluster) {
		if entry.Kind != v1alpha1.KindWampRealm {
			continue
		}
		if info.RealmNamespaces == nil {
			info.RealmNamespaces = map[string]string{}
		}
		info.RealmNamespaces[entry.Realm] = entry.Namespace
		reserved[entry.Realm] = entry
	}
	compiled := s.memory.compiler.Compile(info, realms, procedures, services)

	for key, decided := range compiled.Entries {
		if key.Kind != v1alpha1.KindWampRealm || decided.Accepted.Reason != snapshot.ReasonConflict {
			continue
		}
		if awaited, isReserved := reserved[objects[winnerKeyOf(key)].Realm]; isReserved {
			decided.Accepted.Message = fmt.Sprintf(
				"The realm %q belonged to WampRealm %s/%s before the restore, and is kept for it until %s: restore that WampRealm, or remove its entry from ConfigMap %s/%s.",
				awaited.Realm, awaited.Namespace, awaited.Name, restoreDeadline(s.cluster).UTC().Format(time.RFC3339),
				s.name.Namespace, winnersConfigMapName(s.name.Name))
			compiled.Entries[key] = decided
		}
	}
	var won []winnerKey
	for _, key := range compiled.Winners {
		// The oldest WampRealm for a reserved name has not won yet.
		if _, isReserved := reserved[objects[winnerKeyOf(key)].Realm]; !isReserved || key.Kind != v1alpha1.KindWampRealm {
			won = append(won, winnerKeyOf(key))
		}
	}
	s.memory.conflicts.record = record.With(s.cluster, objects, won)
	return compiled
}

// writeConflictWinners writes the winners of conflicts between declarations to their ConfigMap. A WampCluster that has never had a
// conflict gets no such ConfigMap.
//
// The ConfigMap has no owner reference. A backup would keep the reference, and the garbage collector would delete the
// restored ConfigMap, because the restored WampCluster has another UID.
func (r *Reconciler) writeConflictWinners(ctx context.Context, s *scope) error {
	m := &s.memory.conflicts
	name := conflictWinnersName(s.name)
	object := "ConfigMap " + name.Name
	if len(m.record) == 0 && m.stored == "" {
		delete(s.memory.refusedObjects, object)
		return nil
	}
	text, err := m.record.Encode()
	if err != nil {
		return err
	}
	return r.applyOptional(s, object, "a restore may change which of two conflicting objects is accepted", func() error {
		current := &corev1.ConfigMap{}
		err := r.Client.Get(ctx, name, current)
		if apierrors.IsNotFound(err) {
			err = r.Live.Get(ctx, name, current)
		}
		switch {
		case apierrors.IsNotFound(err):
		case err != nil:
			return fmt.Errorf("reading ConfigMap %s: %w", name, err)
		case !hasLabelsOf(current, s.name.Name):
			return &kubeapi.NameTakenError{Kind: "ConfigMap", Name: name}
		case current.Data[winnersFile] == text && len(current.OwnerReferences) == 0 && resource.HasCommonMetadata(current, s.cluster):
			return nil
		}
		m.written = text
		// Build on an empty snapshot ConfigMap, to get the same labels and annotations.
		desired := resource.SnapshotConfigMap(s.cluster, 0, nil, "").WithName(name.Name).WithData(map[string]string{winnersFile: text})
		desired.OwnerReferences = nil
		err = r.Client.Apply(ctx, desired, client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership)
		if err == nil && len(desired.OwnerReferences) > 0 { // an adoption or a restore has added an owner reference
			err = r.Client.Patch(ctx, current, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"ownerReferences":null}}`)))
		}
		if err != nil {
			return fmt.Errorf("applying ConfigMap %s: %w", name, err)
		}
		return nil
	})
}

// releaseConflictWinners lets the garbage collector delete the ConfigMap that records which duplicate declarations take
// precedence, by giving it an owner reference to the deleted WampCluster. A leftover ConfigMap would make a new WampCluster
// of the same name look as if it were restored from a backup. The ConfigMap remains if the operator misses the deletion.
func (r *Reconciler) releaseConflictWinners(ctx context.Context, cluster types.NamespacedName) {
	uid, known := r.clusterStateStore.uidOf(cluster)
	current := &corev1.ConfigMap{}
	if !known || r.Client.Get(ctx, conflictWinnersName(cluster), current) != nil || !hasLabelsOf(current, cluster.Name) {
		return
	}
	owned := current.DeepCopy()
	owned.OwnerReferences = []metav1.OwnerReference{{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampCluster, Name: cluster.Name, UID: uid}}
	err := r.Client.Patch(ctx, owned, client.MergeFromWithOptions(current, client.MergeFromWithOptimisticLock{}))
	if client.IgnoreNotFound(err) != nil {
		ctrl.LoggerFrom(ctx).Info("the ConfigMap of winners outlives its WampCluster", "name", current.Name, "reason", err.Error())
	}
}

func conflictWinnersName(cluster types.NamespacedName) types.NamespacedName {
	return types.NamespacedName{Namespace: cluster.Namespace, Name: winnersConfigMapName(cluster.Name)}
}

// requestsForConflictWinners maps the ConfigMap with the winners of conflicts between declarations to its WampCluster. It uses a
// label, because that ConfigMap has no owner reference.
func requestsForConflictWinners(ctx context.Context, configMap client.Object) []ctrl.Request {
	if configMap.GetName() != winnersConfigMapName(configMap.GetLabels()[resource.LabelCluster]) {
		return nil
	}
	return requestsForPod(ctx, configMap)
}
