package cluster

import (
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/secrets"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// listenerSecrets tracks the versions of the client port's Secrets: the server certificate and the CAs of client
// certificates. Routers read them from a volume. The kubelet refreshes a volume within a minute or two, or at
// once when an annotation of the pod changes.
type listenerSecrets struct {
	mu       sync.Mutex
	versions map[types.NamespacedName]secretVersion
	changed  time.Time
	// notifications counts all notifications about tracked Secrets. A deletion has no version, and shows only here.
	notifications int
}

// secretVersion holds the first and the latest resourceVersion that the operator has seen of a Secret.
type secretVersion struct{ first, latest string }

// listenerSecretNames returns the names of the Secrets with the listener's certificate and client CA.
func listenerSecretNames(cluster *v1alpha1.WampCluster) (names []types.NamespacedName) {
	add := func(name string) {
		if name != "" {
			names = append(names, types.NamespacedName{Namespace: cluster.Namespace, Name: name})
		}
	}
	add(resource.TLSSecretName(cluster))
	if tls := cluster.Spec.Listener.TLS; tls != nil && tls.ClientCA != nil {
		add(tls.ClientCA.SecretName)
	}
	return names
}

// track sets the Secrets whose versions are tracked, and forgets all others.
func (l *listenerSecrets) track(names []types.NamespacedName) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := make(map[types.NamespacedName]secretVersion, len(names))
	for _, name := range names {
		next[name] = l.versions[name]
	}
	l.versions = next
}

// recordChange records the new version of a Secret. It reports whether a tracked Secret has appeared or changed, so that the
// WampCluster must be reconciled.
func (l *listenerSecrets) recordChange(change secrets.Change, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	v, followed := l.versions[change.Secret]
	if followed {
		l.notifications++
	}
	if !followed || change.Version == "" || change.Version == v.latest {
		return false
	}
	if v.latest = change.Version; v.first == "" {
		v.first = v.latest
	}
	l.versions[change.Secret] = v
	if v.first != v.latest {
		l.changed = now
	}
	return true
}

// notificationCount returns a number that grows whenever a tracked Secret may have been created, changed or deleted.
func (l *listenerSecrets) notificationCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.notifications
}

// lastChange returns the resourceVersions of the tracked Secrets as one string, and the time of their last change. Both are
// zero if no Secret has changed since this process began to track it.
func (l *listenerSecrets) lastChange() (versions string, changed time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []string
	anyChanged := false
	for name, v := range l.versions {
		all = append(all, name.Name+"-"+v.latest)
		anyChanged = anyChanged || v.first != v.latest
	}
	if !anyChanged {
		return "", time.Time{}
	}
	slices.Sort(all)
	return strings.Join(all, "."), l.changed
}
