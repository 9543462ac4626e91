package cluster

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// This file ensures that the same object wins a conflict between duplicate declarations after a restore from a backup.
//
// If two objects declare the same realm or procedure, the older one wins and is served. A restore recreates all objects in
// its own order, so their creationTimestamp no longer shows which was older. The operator therefore records each winner's
// creation time in a ConfigMap in the WampCluster's namespace, which backups include and tenants cannot write.
//
// An entry is tied to its object's UID, so an object that is deleted and recreated loses its precedence. The exception is an
// entry that was written for a WampCluster with another UID, which indicates a restore. Such an entry passes to the first
// object with the same name and realm that appears within restoreWindow.

const (
	// winnersFile is the ConfigMap key for the winnerRecord, which lists the objects that take precedence over a duplicate declaration of
	// the same realm or procedure.
	winnersFile = "winners.json"
	// restoreWindow is how long after a WampCluster is restored from a backup its WampRealms, WampProcedures and
	// WampServices may take to be restored too. An object that appears in time keeps its precedence over duplicate
	// declarations of the same realm or procedure.
	restoreWindow = time.Hour
	// maxEntries limits the length of a winnerRecord, so that it fits in a ConfigMap even with the longest object names.
	maxEntries = 1200
)

// winnersConfigMapName returns the name of the ConfigMap that lists which of a WampCluster's objects take precedence over duplicate
// declarations.
func winnersConfigMapName(cluster string) string { return cluster + "-winners" }

// winnerKey identifies an object by kind, namespace and name. Unlike its UID, these survive a restore from a backup.
type winnerKey struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

func winnerKeyOf(key snapshot.ObjectKey) winnerKey {
	return winnerKey{Kind: key.Kind, Namespace: key.Namespace, Name: key.Name}
}

// winnerObject is a WampRealm, WampProcedure or WampService that refers to the WampCluster.
type winnerObject struct {
	Meta *metav1.ObjectMeta
	// Realm is the object's spec.realm, which is immutable.
	Realm string
}

// winnerEntry records an object that has won a conflict with another declaration of the same realm or procedure.
type winnerEntry struct {
	winnerKey
	Realm string `json:"realm"`
	// Created is the creationTimestamp of the object before any restore.
	Created metav1.Time `json:"created"`
	// UID and ClusterUID are the UIDs of the object and of its WampCluster when the object was last seen.
	UID        types.UID `json:"uid"`
	ClusterUID types.UID `json:"clusterUID"`
}

// winnerRecord lists the objects of one WampCluster that take precedence over another declaration of the same realm or procedure.
type winnerRecord []winnerEntry

// parseWinners decodes a winnerRecord from JSON. It returns nil if text is invalid.
func parseWinners(text string) winnerRecord {
	var record winnerRecord
	err := json.Unmarshal([]byte(text), &record)
	if err != nil {
		return nil
	}
	return record
}

// Encode returns the record as JSON, for the ConfigMap key winnersFile.
func (r winnerRecord) Encode() (string, error) {
	text, err := json.Marshal(append(winnerRecord{}, r...))
	return string(text), err
}

// Restore resets the creationTimestamp of each object that r lists to the recorded value, so that it still precedes its
// duplicates after a restore from a backup. It returns the entries whose objects exist or may still be restored.
func (r winnerRecord) Restore(cluster *v1alpha1.WampCluster, objects map[winnerKey]winnerObject, now time.Time) (kept winnerRecord) {
	for _, entry := range r {
		object, exists := objects[entry.winnerKey]
		restored := entry.ClusterUID != cluster.UID && now.Before(cluster.CreationTimestamp.Add(restoreWindow))
		switch {
		case exists && object.Realm == entry.Realm && (restored || object.Meta.UID == entry.UID):
			object.Meta.CreationTimestamp = entry.Created
			entry.UID = object.Meta.UID
			entry.ClusterUID = cluster.UID
			kept = append(kept, entry)
		case restored:
			kept = append(kept, entry)
		}
	}
	return kept
}

// NotYetRestored returns the entries whose objects have not reappeared since a restore from a backup. r must be a result of
// Restore.
func (r winnerRecord) NotYetRestored(cluster *v1alpha1.WampCluster) winnerRecord {
	return slices.DeleteFunc(slices.Clone(r), func(entry winnerEntry) bool { return entry.ClusterUID == cluster.UID })
}

// With returns the record with entries for winners added. Beyond maxEntries it drops entries, keeping WampRealms before
// other kinds and older objects before newer ones.
func (r winnerRecord) With(cluster *v1alpha1.WampCluster, objects map[winnerKey]winnerObject, winners []winnerKey) winnerRecord {
	all := slices.Clone(r)
	recorded := map[winnerKey]bool{}
	for _, entry := range r {
		recorded[entry.winnerKey] = true
	}
	for _, key := range winners {
		object, exists := objects[key]
		if exists && !recorded[key] {
			recorded[key] = true
			all = append(all, winnerEntry{winnerKey: key, Realm: object.Realm, Created: object.Meta.CreationTimestamp, UID: object.Meta.UID, ClusterUID: cluster.UID})
		}
	}
	rank := func(entry winnerEntry) int {
		if entry.Kind == v1alpha1.KindWampRealm {
			return 0
		}
		return 1
	}
	slices.SortFunc(all, func(a, b winnerEntry) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Created.Compare(b.Created.Time),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
	return all[:min(len(all), maxEntries)]
}
