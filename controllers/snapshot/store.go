package snapshot

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxHistory is how many published snapshots are kept per cluster, to determine which objects a lagging router serves.
const maxHistory = 8

// Store holds, for each WampCluster, the latest compilation results and the recently published snapshots. The WampCluster
// reconciler writes to it, and the reconcilers of realms, procedures and services read from it. It is safe for concurrent
// use.
type Store struct {
	mu          sync.RWMutex
	clusters    map[types.NamespacedName]*history
	subscribers []func(cluster types.NamespacedName, changed []ObjectKey)
}

// history holds the latest compiled snapshot and the recently published snapshots of one WampCluster.
type history struct {
	latest *Snapshot
	// entriesChangedAt is the last time at which compiling the snapshot gave a new or changed result for any realm,
	// procedure or service.
	entriesChangedAt time.Time
	// published maps the hash of each recent snapshot to its contents. order lists these hashes, oldest first.
	published map[string]contents
	order     []string
	last      files
	// namespaces maps realm names to the namespaces of their WampRealms. It covers the last published snapshot, and earlier
	// snapshots until ReleaseRealms removes their realms.
	namespaces map[string]string
	// writes counts how often a changed snapshot was written to the ConfigMaps.
	writes uint64
}

// files holds the files that routers mount for one snapshot: its parts and its credentials.
type files struct {
	parts       [][]byte
	credentials []byte
	contents
}

// contents summarizes a published snapshot by the hashes of its documents and the digests of its Secret values.
type contents struct {
	documentIndex
	values map[valueRef][sha256.Size]byte
}

func (c contents) objectHash(key ObjectKey) string {
	return c.documentHash(c.values, key)
}

// NewStore returns an empty Store.
func NewStore() *Store { return &Store{clusters: map[types.NamespacedName]*history{}} }

// Subscribe registers f to be called with the objects whose Entry is new or has changed after a compilation. f must not
// block.
func (st *Store) Subscribe(f func(cluster types.NamespacedName, changed []ObjectKey)) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.subscribers = append(st.subscribers, f)
}

// Decide stores s as the latest compilation result of cluster, whether or not it has been published. It notifies the
// subscribers of the changed entries.
func (st *Store) Decide(cluster types.NamespacedName, s *Snapshot) {
	changed, subscribers := st.decide(cluster, s)
	if len(changed) == 0 {
		return
	}
	for _, f := range subscribers {
		f(cluster, changed)
	}
}

func (st *Store) decide(cluster types.NamespacedName, s *Snapshot) ([]ObjectKey, []func(types.NamespacedName, []ObjectKey)) {
	st.mu.Lock()
	defer st.mu.Unlock()
	p := st.history(cluster)
	var changed []ObjectKey
	var before map[ObjectKey]Entry
	if p.latest != nil {
		before = p.latest.Entries
	}
	for key, entry := range s.Entries {
		if old, known := before[key]; !known || old != entry {
			changed = append(changed, key)
		}
	}
	p.latest = s
	if len(changed) > 0 {
		p.entriesChangedAt = time.Now()
	}
	return changed, st.subscribers
}

// Publish records s as the latest snapshot that is sent to the routers of cluster. It does not write the ConfigMaps.
func (st *Store) Publish(cluster types.NamespacedName, s *Snapshot) {
	st.record(cluster, files{s.Parts, s.Credentials, contents{s.documentIndex, s.values}})
}

// Recall records the snapshot that an earlier operator process published and that the routers still serve. An unchanged
// object in it is then known to be served, even if the next snapshot differs elsewhere. credentials is nil if there is no
// such file.
//
// Recall does nothing if a snapshot is already recorded for cluster, or if parts belong to different snapshots because that
// process stopped while writing them.
func (st *Store) Recall(cluster types.NamespacedName, parts [][]byte, credentials []byte) {
	st.mu.RLock()
	p := st.clusters[cluster]
	known := p != nil && len(p.order) > 0
	st.mu.RUnlock()
	if known {
		return
	}
	if content, err := v1alpha1.JoinSnapshot(parts); err == nil {
		st.record(cluster, files{parts, credentials, contents{parse(content), digests(parseCredentials(credentials))}})
	}
}

// record adds a snapshot's files to the cluster's published snapshots. If both the ConfigMaps and the credentials Secret
// have changed, it also adds the two mixtures of old and new. A kubelet may deliver one before the other, and the router
// then reports the mixture's hash.
func (st *Store) record(cluster types.NamespacedName, next files) {
	st.mu.Lock()
	defer st.mu.Unlock()
	p := st.history(cluster)
	last := p.last
	if len(p.order) > 0 && !slices.EqualFunc(last.parts, next.parts, bytes.Equal) && !bytes.Equal(last.credentials, next.credentials) {
		p.add(files{last.parts, next.credentials, contents{last.documentIndex, next.values}})
		p.add(files{next.parts, last.credentials, contents{next.documentIndex, last.values}})
	}
	p.add(next)
	p.last = next
	maps.Copy(p.namespaces, next.namespaces)
}

func (hist *history) add(next files) {
	hash := hashOf(next.parts, next.credentials)
	if _, again := hist.published[hash]; again {
		hist.order = slices.DeleteFunc(hist.order, func(h string) bool { return h == hash })
	}
	hist.published[hash] = next.contents
	hist.order = append(hist.order, hash)
	for len(hist.order) > maxHistory {
		delete(hist.published, hist.order[0])
		hist.order = hist.order[1:]
	}
}

// Published reports whether s is the most recently published snapshot of cluster.
func (st *Store) Published(cluster types.NamespacedName, s *Snapshot) bool {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	return p != nil && len(p.order) > 0 && p.order[len(p.order)-1] == s.Hash
}

// Wrote increments the number of times that a changed snapshot was written to the cluster's ConfigMaps.
func (st *Store) Wrote(cluster types.NamespacedName) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.history(cluster).writes++
}

// Size describes a cluster's published snapshot, for metrics.
type Size struct {
	// Parts is the number of ConfigMaps, and Bytes is the total size of their content.
	Parts, Bytes int
	// Written is how often this operator process has written a changed snapshot.
	Written uint64
}

// Size returns the size of the cluster's most recently published snapshot. It reports false if none has been published.
func (st *Store) Size(cluster types.NamespacedName) (Size, bool) {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	if p == nil || len(p.order) == 0 {
		return Size{}, false
	}
	size := Size{Parts: len(p.last.parts), Written: p.writes}
	for _, part := range p.last.parts {
		size.Bytes += len(part)
	}
	return size, true
}

// Forget removes all snapshots and compilation results of cluster from the Store.
func (st *Store) Forget(cluster types.NamespacedName) {
	st.mu.Lock()
	defer st.mu.Unlock()
	delete(st.clusters, cluster)
}

// Entry returns the latest compilation result for an object. It reports false if the object has not been compiled yet.
func (st *Store) Entry(cluster types.NamespacedName, key ObjectKey) (Entry, bool) {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	if p == nil || p.latest == nil {
		return Entry{}, false
	}
	entry, found := p.latest.Entries[key]
	return entry, found
}

// Decided returns the last time at which compiling the cluster's snapshot gave a new or changed result for any realm,
// procedure or service.
func (st *Store) Decided(cluster types.NamespacedName) time.Time {
	st.mu.RLock()
	defer st.mu.RUnlock()
	if p := st.clusters[cluster]; p != nil {
		return p.entriesChangedAt
	}
	return time.Time{}
}

// Serves reports whether the snapshot with the given hash contains a certain version of an object. key names the object, and
// document is the hash of that version (Entry.DocumentHash). Serves reports false if the snapshot is not among the recently
// published ones.
func (st *Store) Serves(cluster types.NamespacedName, hash string, key ObjectKey, document string) bool {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	return p != nil && document != "" && p.published[hash].objectHash(key) == document
}

// Behind returns the objects of the latest published snapshot that are missing or different in the snapshot with the given
// hash. Their status may change when a router with that hash catches up or stops.
func (st *Store) Behind(cluster types.NamespacedName, hash string) []ObjectKey {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	if p == nil || len(p.order) == 0 {
		return nil
	}
	latest := p.order[len(p.order)-1]
	if hash == latest {
		return nil
	}
	have, want := p.published[hash], p.published[latest]
	changed := map[ObjectKey]struct{}{}
	for key := range want.documents {
		if have.objectHash(key) != want.objectHash(key) {
			changed[key] = struct{}{}
		}
	}
	return slices.Collect(maps.Keys(changed))
}

func (st *Store) history(cluster types.NamespacedName) *history {
	p := st.clusters[cluster]
	if p == nil {
		p = &history{published: map[string]contents{}, namespaces: map[string]string{}}
		st.clusters[cluster] = p
	}
	return p
}
