package cluster

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/index"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// compileSnapshot decides about realms and procedures when one of them, or a Secret that they refer to,
// changed.
func (r *Reconciler) compileSnapshot(ctx context.Context, s *scope) error {
	m := s.memory
	routers := int32(s.step.Count)
	dropped := m.secrets.dropUnreadable(s.now.Add(-r.Resync))
	if dropped || m.generation != s.cluster.Generation || m.routers != routers {
		m.dirty.Store(true)
	}
	if m.compiled != nil && !m.dirty.Load() {
		return nil
	}
	// A new generation is not paced, because this pass reports it as observed.
	if wait := m.pace.wait(s.now); wait > 0 && m.generation == s.cluster.Generation {
		s.requeueAfter(wait)
		return nil
	}
	// Cleared before reading: what changes from here on marks it again.
	m.dirty.Store(false)
	failures := len(s.failures)
	compiled, err := r.read(ctx, s, routers)
	if err != nil {
		m.dirty.Store(true)
		return err
	}
	if m.compiled == nil {
		// Routers that were watched during failed passes report again, so that their hashes meet a recorded snapshot.
		r.Watcher.Forget(s.name)
	}
	m.compiled, m.generation, m.routers = compiled, s.cluster.Generation, routers
	// After a failed read the next pass has to read again, or it would look like a success.
	if len(s.failures) == failures {
		m.pace.done(s.now)
	}
	r.snapshots().Decide(s.name, compiled)
	return nil
}

// routersThere counts the pods that have, or may get, a router that runs.
func routersThere(s *scope) (there int32) {
	for i := range s.pods {
		if phase := s.pods[i].Status.Phase; phase != corev1.PodFailed && phase != corev1.PodSucceeded {
			there++
		}
	}
	return there
}

func (r *Reconciler) read(ctx context.Context, s *scope, routers int32) (*snapshot.Snapshot, error) {
	if err := r.restoreSnapshot(ctx, s); err != nil {
		return nil, err
	}
	// They are only read: thousands of them are not copied each time that one changed.
	selector := client.MatchingFields{index.Cluster: index.ByCluster(s.name)}
	var realms v1alpha1.WampRealmList
	if err := r.Client.List(ctx, &realms, selector, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing WampRealms: %w", err)
	}
	var procedures v1alpha1.WampProcedureList
	if err := r.Client.List(ctx, &procedures, selector, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing WampProcedures: %w", err)
	}
	services, err := r.Services.OfCluster(ctx, s.name)
	if err != nil {
		return nil, err
	}
	elsewhere := r.ownedElsewhere(ctx, s.name.Namespace)
	realms.Items = slices.DeleteFunc(realms.Items, func(o v1alpha1.WampRealm) bool { return elsewhere(o.Namespace) })
	procedures.Items = slices.DeleteFunc(procedures.Items, func(o v1alpha1.WampProcedure) bool { return elsewhere(o.Namespace) })
	services = slices.DeleteFunc(services, func(o v1alpha1.WampService) bool { return elsewhere(o.Namespace) })
	info := snapshot.ClusterInfo{Cluster: s.cluster, Routers: routers, NamespaceLabels: func(name string) (map[string]string, bool) {
		return r.namespaceLabels(ctx, name)
	}}
	info.RoutersSerial = s.memory.scale.published.Then(routers).Serial
	info.Unsupported, info.RealmNamespaces = s.memory.unsupported.all(), r.snapshots().RealmNamespaces(s.name)
	compiled := compileWithWinners(s, info, realms.Items, procedures.Items, services)
	secrets, err := r.secretsOf(ctx, s, compiled)
	if err != nil {
		return nil, err
	}
	compiled.Resolve(s.memory.salt, secrets)
	return compiled, nil
}

// ownedElsewhere reports whether a namespace is known to belong to another operator, which writes the status of the
// objects in it. A request that fails does not count: no realm is taken from the routers because of it.
func (r *Reconciler) ownedElsewhere(ctx context.Context, own string) func(namespace string) bool {
	known := map[string]bool{own: false}
	return func(namespace string) bool {
		is, asked := known[namespace]
		if !asked {
			owner, err := r.Namespaces.Owner(ctx, namespace)
			is = err == nil && owner != ""
			known[namespace] = is
		}
		return is
	}
}

func (r *Reconciler) namespaceLabels(ctx context.Context, name string) (map[string]string, bool) {
	namespace := &metav1.PartialObjectMetadata{}
	namespace.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Namespace"))
	if err := r.Client.Get(ctx, types.NamespacedName{Name: name}, namespace); err != nil {
		return nil, false
	}
	return namespace.Labels, true
}
