package snapshot

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
)

// Routers identify a realm by its name alone. If one snapshot gave the name to another namespace, that would
// get the sessions, callees, stored events and webhook queues of the previous one. So a name changes its
// namespace only after every running router has served a snapshot without it.

// RealmNamespaces returns the namespace of each realm that a router of the cluster may serve.
func (st *Store) RealmNamespaces(cluster types.NamespacedName) map[string]string {
	st.mu.RLock()
	defer st.mu.RUnlock()
	if p := st.clusters[cluster]; p != nil {
		return maps.Clone(p.namespaces)
	}
	return nil
}

// ReleaseRealms frees the names of the realms that are no longer published or served, and reports whether there
// were any. It takes the hashes of all running routers. One that is not known may stand for any realm.
func (st *Store) ReleaseRealms(cluster types.NamespacedName, hashes []string) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	p := st.history(cluster)
	before := len(p.namespaces)
	maps.DeleteFunc(p.namespaces, func(realm, _ string) bool {
		has := func(c contents) bool {
			_, there := c.namespaces[realm]
			return there
		}
		return !has(p.last.contents) && !slices.ContainsFunc(hashes, func(hash string) bool {
			served, known := p.published[hash]
			return !known || has(served)
		})
	})
	return len(p.namespaces) < before
}
