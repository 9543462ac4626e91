package metrics

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// snapshots returns Snapshots, or the deprecated Book if only that is set.
func (c *Collector) snapshots() *snapshot.Store { return cmp.Or(c.Snapshots, c.Book) }
