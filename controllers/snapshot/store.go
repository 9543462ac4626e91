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

// remembered is how many published snapshots of a cluster are kept, to tell what a router serves
// that is a little behind.
const remembered = 8

// Store remembers, for every cluster, the latest decisions and the snapshots published last. The
// cluster's reconciler writes it; those of realms and procedures read it. It is safe for
// concurrent use.
type Store struct {
	mu          sync.RWMutex
	clusters    map[types.NamespacedName]*history
	subscribers []func(cluster types.NamespacedName, changed []ObjectKey)
}

// history is that of one cluster.
type history struct {
	latest *Snapshot
	// decided is when latest was different from the one before.
	decided time.Time
	// published by hash; order has the oldest hash first.
	published map[string]contents
	order     []string
	last      files
	// namespaces has those of the realms in last, and of earlier ones until ReleaseRealms removes them.
	namespaces map[string]string
	// written is how often something else was written for the routers.
	written uint64
}

// files are what routers are told to serve.
type files struct {
	parts       [][]byte
	credentials []byte
	contents
}

// contents is what stands in files, the values as their digests.
type contents struct {
	written
	values map[place][sha256.Size]byte
}

func (p contents) document(key ObjectKey) string { return p.written.document(p.values, key) }

// NewStore returns an empty Store.
func NewStore() *Store { return &Store{clusters: map[types.NamespacedName]*history{}} }

// Subscribe calls f, from now on, with the objects about which something else was decided than
// before. f must not block.
func (st *Store) Subscribe(f func(cluster types.NamespacedName, changed []ObjectKey)) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.subscribers = append(st.subscribers, f)
}

// Decide records the latest decisions, published or not yet, and tells the subscribers.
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
		p.decided = time.Now()
	}
	return changed, st.subscribers
}

// Publish records that the routers were told to serve s.
func (st *Store) Publish(cluster types.NamespacedName, s *Snapshot) {
	st.record(cluster, files{s.Parts, s.Credentials, contents{s.written, s.values}})
}

// Recall records, for a cluster that nothing is published for yet, what an earlier operator left
// for the routers to serve: they still do, and an object in it that did not change since is served
// though the snapshot as a whole has changed. credentials are nil when it left none. Parts that are not of
// one snapshot, because that operator was stopped while it wrote them, tell nothing.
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

// record takes files, and besides what a router serves while a kubelet has brought it the one file
// and not yet the other: that has a hash of its own.
func (st *Store) record(cluster types.NamespacedName, next files) {
	st.mu.Lock()
	defer st.mu.Unlock()
	p := st.history(cluster)
	last := p.last
	if len(p.order) > 0 && !slices.EqualFunc(last.parts, next.parts, bytes.Equal) && !bytes.Equal(last.credentials, next.credentials) {
		p.add(files{last.parts, next.credentials, contents{last.written, next.values}})
		p.add(files{next.parts, last.credentials, contents{next.written, last.values}})
	}
	p.add(next)
	p.last = next
	maps.Copy(p.namespaces, next.namespaces)
}

func (p *history) add(next files) {
	hash := hashOf(next.parts, next.credentials)
	if _, again := p.published[hash]; again {
		p.order = slices.DeleteFunc(p.order, func(h string) bool { return h == hash })
	}
	p.published[hash] = next.contents
	p.order = append(p.order, hash)
	for len(p.order) > remembered {
		delete(p.published, p.order[0])
		p.order = p.order[1:]
	}
}

// Published reports whether s is what was published last.
func (st *Store) Published(cluster types.NamespacedName, s *Snapshot) bool {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	return p != nil && len(p.order) > 0 && p.order[len(p.order)-1] == s.Hash
}

// Wrote counts that something else was written for the routers of a cluster to serve.
func (st *Store) Wrote(cluster types.NamespacedName) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.history(cluster).written++
}

// Size is how much the routers of a cluster are told to serve.
type Size struct {
	// Parts is the number of ConfigMaps, Bytes what is in them.
	Parts, Bytes int
	// Written is how often this operator has written them.
	Written uint64
}

// Size returns the size of what was published last; false when nothing was.
func (st *Store) Size(cluster types.NamespacedName) (Size, bool) {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	if p == nil || len(p.order) == 0 {
		return Size{}, false
	}
	size := Size{Parts: len(p.last.parts), Written: p.written}
	for _, part := range p.last.parts {
		size.Bytes += len(part)
	}
	return size, true
}

// Forget drops a cluster.
func (st *Store) Forget(cluster types.NamespacedName) {
	st.mu.Lock()
	defer st.mu.Unlock()
	delete(st.clusters, cluster)
}

// Entry returns the latest decision on an object; false when none was made yet.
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

// Decided returns when something else was decided than before about any object of a cluster.
func (st *Store) Decided(cluster types.NamespacedName) time.Time {
	st.mu.RLock()
	defer st.mu.RUnlock()
	if p := st.clusters[cluster]; p != nil {
		return p.decided
	}
	return time.Time{}
}

// Serves reports whether a router that reports hash serves that document of the object. A hash that
// was not published, or too long ago, serves nothing.
func (st *Store) Serves(cluster types.NamespacedName, hash string, key ObjectKey, document string) bool {
	st.mu.RLock()
	defer st.mu.RUnlock()
	p := st.clusters[cluster]
	return p != nil && document != "" && p.published[hash].document(key) == document
}

// Behind returns the objects that a router with the one hash serves otherwise than a router with
// the latest published one: those whose status may change when it catches up or leaves.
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
		if have.document(key) != want.document(key) {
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
