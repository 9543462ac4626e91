package cluster

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Surplus describes, in Majority mode, that this replica has links to replicas for which its size has no room. It is empty
// otherwise. One numbered replica in addition to those that count is an ordinary step of scaling.
func (n *Node) Surplus() string {
	size := n.table.Quorum.Load()
	if size == 0 {
		return ""
	}
	minSizes := map[string]int64{n.self.Replica: n.table.MinSize.Load()}
	n.table.Members.Range(func(_, value any) bool {
		m := value.(*registry.Member)
		if m.Connected.Load() {
			minSizes[m.Replica] = m.MinSize.Load()
		}
		return true
	})
	var counted, leftOut int64
	for _, minSize := range minSizes {
		if minSize <= size {
			counted++
		} else {
			leftOut++
		}
	}
	facts := func() string {
		return fmt.Sprintf("%d routers run, but replicas of the WampCluster is %d", len(minSizes), size)
	}
	switch {
	case counted > size:
		return facts() + ", so a network split can leave two majorities, each with an active instance"
	case leftOut > 1:
		return facts() + fmt.Sprintf(", so %d of them count in no majority", leftOut)
	case leftOut == 1 && counted+leftOut == size: // as when the numbers begin with 1
		return fmt.Sprintf("one router counts in no majority, because its number is not below %d, and a router with a lower number is missing", size)
	}
	return ""
}
