package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
)

// Mixed reports whether a linked replica has an older protocol than this one.
func (n *Node) Mixed() bool {
	for _, m := range n.table.AllMembers() {
		if m != n.self && m.Link.Load() != nil && m.Protocol.Load() < protocol.Current {
			return true
		}
	}
	return false
}
