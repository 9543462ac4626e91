package cluster

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

func (n *Node) livePeers() []*registry.Member {
	n.core.Lock()
	defer n.core.Unlock()
	var live []*registry.Member
	for _, p := range n.m.Peers {
		if p.Live() {
			live = append(live, p.Member)
		}
	}
	return live
}
