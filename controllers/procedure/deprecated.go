package procedure

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/controllers/attachment"
)

// resolver returns Resolver, or the deprecated Finder if only that is set.
func (r *Reconciler) resolver() *attachment.Resolver { return cmp.Or(r.Resolver, r.Finder) }
