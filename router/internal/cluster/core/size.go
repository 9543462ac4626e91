package core

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// SetQuorum sets the cluster size of which partitionPolicy Majority requires a majority, or 0 for partitionPolicy AllSides.
// If the size grows, it records the time in c.clusterGrewAt.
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

// MayAnswerLinkCheck reports whether this router may answer a liveness probe from the given router, whose link came up at
// upSince. That router accepts the answer in place of a late reply to its heartbeat. The answer is withheld until that
// router is sure to know of the last increase of the cluster size.
//
// The probe's answer travels on the link's connection for calls, so it could overtake the announcement of the larger size on
// the control connection. The other router could then keep a callee active with a majority of the old size. It has the
// announcement once it has confirmed a heartbeat sent after the increase. If the link came up after the increase, the
// announcement precedes every election vote on that link.
func (c *Core) MayAnswerLinkCheck(from *registry.Member, upSince time.Time) bool {
	informedAt := max(from.LastConfirmed.Load(), registry.MonotonicNanos(upSince))
	return informedAt > c.clusterGrewAt.Load()
}
