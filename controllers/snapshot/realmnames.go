package snapshot

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
)

// Routers identify a realm by its name alone. If a single snapshot moved the name to another namespace, that namespace would
// inherit the realm's sessions, callees, stored events and webhook queues. So a realm name can move only after every running
// router has served a snapshot without it.

// RealmNamespaces maps each realm that a router of cluster may still serve to the namespace of its WampRealm.
func (st *Store) RealmNamespaces(cluster types.NamespacedName) map[string]string {
	st.mu.RLock()
	defer st.mu.RUnlock()
	if p := st.clusters[cluster]; p != nil {
		return maps.Clone(p.namespaces)
	}
	return nil
}

// ReleaseRealms frees the realm names that are neither in the latest snapshot nor served by any router, so that other
// namespaces can use them. It reports whether it freed any. hashes are the snapshot hashes of all running routers. If any
// hash is unknown, no name is freed.
func (st *Store) ReleaseRealms(cluster types.NamespacedName, hashes []string) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	p := st.history(cluster)
	before := len(p.namespaces)
	maps.DeleteFunc(p.namespaces, func(realm, _ string) bool {
		has := func(c contents) bool {
			_, found := c.namespaces[realm]
			return found
		}
		return !has(p.last.contents) && !slices.ContainsFunc(hashes, func(hash string) bool {
			served, known := p.published[hash]
			return !known || has(served)
		})
	})
	return len(p.namespaces) < before
}
