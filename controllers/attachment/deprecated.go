package attachment

import (
	"cmp"
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Swift is the former name of UsualDelay.
//
// Deprecated: Use UsualDelay.
const Swift = UsualDelay

// Finder is the former name of Resolver.
//
// Deprecated: Use Resolver.
type Finder = Resolver

// Find is the former name of Resolve.
//
// Deprecated: Use Resolve.
func (r *Resolver) Find(ctx context.Context, object client.Object, key snapshot.ObjectKey, ref v1alpha1.ClusterReference) (Facts, bool, error) {
	facts, known, err := r.Resolve(ctx, object, key, ref)
	facts.Hearing = facts.Reachability
	return facts, known, err
}

// Soon is the former name of DelayStatus.
//
// Deprecated: Use DelayStatus.
func (f Facts) Soon(observed, generation int64, now time.Time) time.Duration {
	return f.DelayStatus(observed, generation, now)
}

// snapshots returns Snapshots, or the deprecated Book if only that is set.
func (r *Resolver) snapshots() *snapshot.Store { return cmp.Or(r.Snapshots, r.Book) }
