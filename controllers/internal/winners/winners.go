// Package winners keeps the outcome of conflicts across a restore from a backup.
//
// Of two objects that declare the same thing, the older one is served. A restore creates all objects anew, in its own
// order, so their creationTimestamp no longer shows which one that was. The operator therefore records the creation
// time of each winner in a ConfigMap beside the WampCluster, where backups include it and tenants cannot write.
//
// An entry belongs to one object, and ends with it: whoever deletes an object and creates it again goes to the end of
// the line. The exception is an entry that was written for a WampCluster with another UID, which means a restore. It
// passes to the first object with its name and realm, and waits RestoreWindow for that object to appear.
package winners

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// File is the key of the record in its ConfigMap.
	File = "winners.json"
	// RestoreWindow is how long after the creation of a restored WampCluster its winners may still appear.
	RestoreWindow = time.Hour
	// maxEntries keeps the record within the size of a ConfigMap, even with the longest names.
	maxEntries = 1200
)

// ConfigMapName returns the name of the ConfigMap with the record of a WampCluster.
func ConfigMapName(cluster string) string { return cluster + "-winners" }

// Key identifies an object across a restore.
type Key struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// Object is a WampRealm, WampProcedure or WampService that refers to the WampCluster.
type Object struct {
	Meta *metav1.ObjectMeta
	// Realm is its spec.realm, which is immutable.
	Realm string
}

// Entry is an object that has won a conflict.
type Entry struct {
	Key
	Realm string `json:"realm"`
	// Created is the creationTimestamp of the object before any restore.
	Created metav1.Time `json:"created"`
	// UID and ClusterUID are those of the object and its WampCluster when the object was last seen.
	UID        types.UID `json:"uid"`
	ClusterUID types.UID `json:"clusterUID"`
}

// Record is the winners of one WampCluster.
type Record []Entry

// Parse returns the record in a ConfigMap's File. It is empty if the text is not valid.
func Parse(text string) Record {
	var record Record
	err := json.Unmarshal([]byte(text), &record)
	if err != nil {
		return nil
	}
	return record
}

// Encode returns the content of File.
func (r Record) Encode() (string, error) {
	text, err := json.Marshal(append(Record{}, r...))
	return string(text), err
}

// Restore sets the creationTimestamp of each winner among objects to the recorded one. It returns the entries that
// still apply.
func (r Record) Restore(cluster *v1alpha1.WampCluster, objects map[Key]Object, now time.Time) (kept Record) {
	for _, entry := range r {
		object, exists := objects[entry.Key]
		restored := entry.ClusterUID != cluster.UID && now.Before(cluster.CreationTimestamp.Add(RestoreWindow))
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

// Awaited returns the entries of a result of Restore whose objects have not appeared yet.
func (r Record) Awaited(cluster *v1alpha1.WampCluster) Record {
	return slices.DeleteFunc(slices.Clone(r), func(entry Entry) bool { return entry.ClusterUID == cluster.UID })
}

// With returns the record with further winners. If there are too many, it keeps WampRealms first, and then the oldest.
func (r Record) With(cluster *v1alpha1.WampCluster, objects map[Key]Object, winners []Key) Record {
	all := slices.Clone(r)
	recorded := map[Key]bool{}
	for _, entry := range r {
		recorded[entry.Key] = true
	}
	for _, key := range winners {
		object, exists := objects[key]
		if exists && !recorded[key] {
			recorded[key] = true
			all = append(all, Entry{Key: key, Realm: object.Realm, Created: object.Meta.CreationTimestamp, UID: object.Meta.UID, ClusterUID: cluster.UID})
		}
	}
	rank := func(entry Entry) int {
		if entry.Kind == v1alpha1.KindWampRealm {
			return 0
		}
		return 1
	}
	slices.SortFunc(all, func(a, b Entry) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Created.Compare(b.Created.Time),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
	return all[:min(len(all), maxEntries)]
}

var olderObject = regexp.MustCompile(`^The older (\w+) ([^/ ]+)/(\S+) `)

// NamedIn returns the winner that the message of a refusal with the reason Conflict begins with.
func NamedIn(message string) (Key, bool) {
	match := olderObject.FindStringSubmatch(message)
	if match == nil {
		return Key{}, false
	}
	return Key{Kind: match[1], Namespace: match[2], Name: match[3]}, true
}
