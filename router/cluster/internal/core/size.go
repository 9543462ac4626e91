package core

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// SetQuorum sets the number of replicas of which a majority is needed, or 0 for Available mode. It records the time if the
// number grows.
func (c *Core) SetQuorum(replicas int) {
	grows := false
	c.Step(func(m *control.Machine) {
		grows = int64(replicas) > c.Table.Quorum.Load()
		m.SetQuorum(replicas)
	})
	if grows {
		c.clusterGrewAt.Store(registry.MonotonicNanos(c.driver.Now()))
	}
}

// AnswersLinkCheck reports whether this router may answer a link check from a member whose link came up at upSince. A link
// check substitutes for a late heartbeat confirmation.
//
// The answer travels on the connection for calls. It could overtake the announcement of a larger cluster size, and so count
// towards an active callee's majority of the old size. The announcement has arrived once the member has confirmed a later
// heartbeat. On a link that came up later, it precedes every vote.
func (c *Core) AnswersLinkCheck(from *registry.Member, upSince time.Time) bool {
	informedAt := max(from.LastConfirmed.Load(), registry.MonotonicNanos(upSince))
	return informedAt > c.clusterGrewAt.Load() || c.Table.Flaw.Is(flaw.EarlyLinkCheck)
}
