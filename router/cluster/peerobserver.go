package cluster

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

// peerObserver is a Host that records which replicas stop and which are lost. Host is released, so it cannot get
// this method.
type peerObserver interface {
	// ObservePeers is called once, during Start. live returns the other replicas that Node.Members names. A member
	// keeps its state after it has left.
	ObservePeers(live func() []*registry.Member)
}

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
