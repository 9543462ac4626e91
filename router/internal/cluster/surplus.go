package cluster

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Surplus returns a warning if, with partitionPolicy Majority, the connected routers do not fit the configured cluster size:
// there are too many, or their pod ordinals are too high. Otherwise it returns "". One extra router with a higher ordinal is
// a normal step of scaling, and causes no warning.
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
	case leftOut == 1 && counted+leftOut == size: // the pod ordinals have a gap, or begin at 1
		return fmt.Sprintf("one router counts in no majority, because its number is not below %d, and a router with a lower number is missing", size)
	}
	return ""
}
