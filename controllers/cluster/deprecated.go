package cluster

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// snapshots returns Snapshots, or the deprecated Book if only that is set.
func (r *Reconciler) snapshots() *snapshot.Store { return cmp.Or(r.Snapshots, r.Book) }
