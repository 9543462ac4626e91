package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/secrets"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// memory is what the reconciler remembers of a cluster between passes. All of it can be lost: a
// restarted operator finds it again. Only one pass of a cluster runs at a time; dirty, ownSecrets, secrets and
// listener alone are written from outside.
type memory struct {
	uid types.UID
	// began is the first pass.
	began time.Time
	// adopted is set when adoptOrphans has found no orphan.
	adopted bool
	// secretsGeneration is the generation of the WampCluster for which its Secrets were last read. Another one may have
	// another spec.commonMetadata.
	secretsGeneration int64
	// appliedGeneration is the generation that the StatefulSet had when this operator last applied it.
	appliedGeneration int64
	// appliedUID identifies that StatefulSet. One that is created again counts its generations anew.
	appliedUID types.UID

	// dirty: a realm, a procedure, a namespace or a Secret changed since the last compilation.
	dirty      atomic.Bool
	generation int64
	// routers is the count of routers in the compiled snapshot, or 0 without partitionPolicy Majority.
	routers  int32
	compiler snapshot.Compiler
	compiled *snapshot.Snapshot
	pace     pace
	secrets  secretCache
	listener listenerSecrets
	// unsupported keeps objects that routers refuse out of the snapshot.
	unsupported unsupported
	// salt of the credentials, and left, the credentials that an earlier operator published.
	salt string
	left []byte
	// issuerKeys are the keys of token issuers as they were published last.
	issuerKeys snapshot.Secrets
	// unknownKeys are the reports of routers for which keys have been read again.
	unknownKeys map[unknownKey]bool

	// ownSecrets is set when one of the Secrets that the operator writes changed or is gone.
	ownSecrets         atomic.Bool
	copy               keysCopy
	gossip             gossipKey
	admin, credentials credential
	certificate        issuance
	files              listenerFiles
	refused            refusedPod
	rejected           *rejectedPod
	refreshes          map[types.UID]volumeRefreshes
	rollout            rollout
	scale              scale
	founding           founding
	room               roomSearch
	conflicts          conflicts
	churn              churn
	// refusedObjects has the refused optional objects, by kind and name.
	refusedObjects map[string]refusedObject
	// disagreeing, split and waiting last while serving routers disagree, while two routers miss each other, and while a
	// router waits for others. repairable lasts while nothing keeps the operator from repairing the placement.
	disagreeing, split, waiting, repairable spell
	// failingSince is when passes began to fail, zero when the last one did not.
	failingSince time.Time
}

// memories has the memory of every cluster.
type memories struct {
	mu       sync.Mutex
	clusters map[types.NamespacedName]*memory
}

// of returns the memory of a cluster; one of the same name with another UID starts afresh.
func (m *memories) of(name types.NamespacedName, uid types.UID) *memory {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.clusters == nil {
		m.clusters = map[types.NamespacedName]*memory{}
	}
	if have := m.clusters[name]; have != nil && have.uid == uid {
		return have
	}
	fresh := &memory{uid: uid, refreshes: map[types.UID]volumeRefreshes{}, refusedObjects: map[string]refusedObject{}}
	fresh.dirty.Store(true)
	m.clusters[name] = fresh
	return fresh
}

// uidOf returns the UID of a cluster that has had a pass.
func (m *memories) uidOf(name types.NamespacedName) (types.UID, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	have := m.clusters[name]
	if have == nil {
		return "", false
	}
	return have.uid, true
}

// mark notes that what a cluster serves may have changed.
func (m *memories) mark(name types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if have := m.clusters[name]; have != nil {
		have.dirty.Store(true)
	}
}

// secretChanged notes what a watch told; it reports whether the cluster has to be looked at.
func (m *memories) secretChanged(name types.NamespacedName, change secrets.Change, now time.Time) bool {
	m.mu.Lock()
	have := m.clusters[name]
	m.mu.Unlock()
	if have == nil {
		return false
	}
	wake := have.listener.note(change, now)
	if slices.Contains(ownSecretNames(name), change.Secret) {
		have.ownSecrets.Store(true)
		wake = true
	}
	if !have.secrets.changed(change) {
		return wake
	}
	have.dirty.Store(true)
	return true
}

// forget drops a cluster and returns the UID that it had.
func (m *memories) forget(name types.NamespacedName) (types.UID, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	have := m.clusters[name]
	if have == nil {
		return "", false
	}
	delete(m.clusters, name)
	return have.uid, true
}
