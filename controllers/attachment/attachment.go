// Package attachment has what realms, procedures and services have in common as things attached to a
// cluster: how it is found out what became of them, and what wakes their reconcilers.
//
// This package is not a public API. Its released names keep working.
package attachment

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/servicekind"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Reasons of the condition Programmed.
const (
	ReasonProgrammed    = "Programmed"
	ReasonPending       = conditions.ReasonPending
	ReasonNotAccepted   = "NotAccepted"
	ReasonNoRouters     = "NoRouters"
	ReasonRoutersSilent = "RoutersSilent"
	ReasonNotHeardYet   = "NotHeardYet"
)

// CacheLag is how long to wait after a conflict, until the cache has the latest status.
const CacheLag = 50 * time.Millisecond

// Facts are what is known about an attached object.
type Facts struct {
	Cluster  types.NamespacedName
	Accepted conditions.State
	// ResolvedRefs is set for accepted objects.
	ResolvedRefs conditions.State
	Reachability routerstate.Reachability
	// Serving is the number of routers that clients may be connected to, Current how many of
	// them serve this generation.
	Serving, Current int
	// Decided is when the cluster's reconciler last decided about anything anew.
	Decided time.Time
	// Service is the name of the WampService that an accepted procedure belongs to, and ServiceInvoke its policy.
	Service       string
	ServiceInvoke v1alpha1.InvocationPolicy
	// ServiceScalesToZero is spec.scalesToZero of that WampService.
	ServiceScalesToZero bool

	// Deprecated: Use Reachability. Find copies it here.
	Hearing routerstate.Reachability
}

// UsualDelay is how long routers usually take to serve a new snapshot.
const UsualDelay = time.Second

// DelayStatus returns how long to delay the status of an object, so that it is written once, when all
// routers serve the object. observed is the generation in the present status. Until then that is the
// old one, which shows that a change is in progress.
func (f Facts) DelayStatus(observed, generation int64, now time.Time) time.Duration {
	if observed >= generation || !f.Accepted.IsTrue() || f.Reachability != routerstate.Reachable || f.Current >= f.Serving {
		return 0
	}
	return max(0, UsualDelay-now.Sub(f.Decided))
}

// Resolver finds the Facts about realms, procedures and services.
type Resolver struct {
	Client    client.Reader
	Snapshots *snapshot.Store
	Watcher   *routerstate.Watcher
	// Watches reports whether the operator looks at a namespace at all.
	Watches func(namespace string) bool
	// Namespaces knows which namespaces belong to other operators.
	Namespaces *ownership.Namespaces
	// Services reads WampServices. Without it there are none.
	Services *servicekind.Gate

	// Deprecated: Use Snapshots.
	Book *snapshot.Store
}

// Resolve returns the facts about an object; false when they are not known yet, in which case the
// reconciler is woken as soon as they are, or when its namespace belongs to another operator.
func (r *Resolver) Resolve(ctx context.Context, object client.Object, key snapshot.ObjectKey, ref v1alpha1.ClusterReference) (Facts, bool, error) {
	facts := Facts{Cluster: ref.Key(object.GetNamespace())}
	if owner, err := r.Namespaces.Owner(ctx, object.GetNamespace()); err != nil || owner != "" {
		return facts, false, err
	}
	if !r.Watches(facts.Cluster.Namespace) {
		facts.Accepted, facts.Reachability = snapshot.ClusterNotFound(facts.Cluster), routerstate.NoRouters
		return facts, true, nil
	}
	err := r.Client.Get(ctx, facts.Cluster, &v1alpha1.WampCluster{})
	if apierrors.IsNotFound(err) {
		facts.Accepted, facts.Reachability = snapshot.ClusterNotFound(facts.Cluster), routerstate.NoRouters
		return facts, true, nil
	}
	if err != nil {
		return facts, false, fmt.Errorf("reading WampCluster %s: %w", facts.Cluster, err)
	}
	if owner, err := r.Namespaces.Owner(ctx, facts.Cluster.Namespace); err != nil || owner != "" {
		facts.Accepted, facts.Reachability = snapshot.OtherOperator(facts.Cluster, owner), routerstate.NoRouters
		return facts, err == nil, err
	}
	entry, decided := r.snapshots().Entry(facts.Cluster, key)
	if !decided || entry.UID != object.GetUID() || entry.Generation < object.GetGeneration() {
		return facts, false, nil
	}
	facts.Accepted, facts.ResolvedRefs = entry.Accepted, entry.ResolvedRefs
	facts.Service = entry.Service
	facts.ServiceInvoke = entry.ServiceInvoke
	facts.ServiceScalesToZero = entry.ServiceScalesToZero
	facts.Decided = r.snapshots().Decided(facts.Cluster)
	view := r.Watcher.View(facts.Cluster)
	facts.Reachability = view.Reachability
	for _, hash := range view.ServingHashes() {
		facts.Serving++
		if r.snapshots().Serves(facts.Cluster, hash, key, entry.DocumentHash) {
			facts.Current++
		}
	}
	return facts, true, nil
}

// Programmed decides the condition of that name. The message names no router and no number: one
// sentence for all objects of a cluster, written once and not once a router.
func (f Facts) Programmed() conditions.State {
	switch {
	case !f.Accepted.IsTrue():
		return conditions.False(ReasonNotAccepted, "Not accepted: see the condition Accepted.")
	case f.Reachability == routerstate.Reachable && f.Serving == 0, f.Reachability == routerstate.NoRouters:
		return f.NoRouters()
	case f.Reachability == routerstate.Reachable && f.Current < f.Serving:
		return conditions.False(ReasonPending, fmt.Sprintf(
			"Not all routers serve this generation yet: if this persists, see the condition Programmed of WampCluster %s.", f.Cluster))
	case f.Reachability == routerstate.Reachable:
		return conditions.True(ReasonProgrammed, "All ready routers serve this generation.")
	}
	return f.Silent()
}

// Stalled returns why a user must act, or nil.
func (f Facts) Stalled() *conditions.State { return conditions.IfFalse(f.Accepted) }

// NoRouters says that there is no router to serve anything.
func (f Facts) NoRouters() conditions.State {
	return conditions.False(ReasonNoRouters, fmt.Sprintf(
		"No router is ready: see the conditions of WampCluster %s.", f.Cluster))
}

// Silent says that the operator hears no router.
func (f Facts) Silent() conditions.State {
	if f.Reachability == routerstate.Unknown {
		return conditions.Unknown(ReasonNotHeardYet, "The routers have not reported their state yet.")
	}
	return conditions.Unknown(ReasonRoutersSilent, fmt.Sprintf(
		"The operator cannot read the state of any router: see the condition Programmed of WampCluster %s.", f.Cluster))
}
