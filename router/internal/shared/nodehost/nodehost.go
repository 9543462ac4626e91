// Package nodehost names the optional interfaces of cluster.Host. That interface is released, and gains no method.
package nodehost

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// MetaFilter is a Host that gets only the meta events that it wants.
type MetaFilter interface {
	// WantsMeta must not block, nor call the node.
	WantsMeta(realm string, kind control.MetaKind) bool
}

// NoteReceiver is a Host that receives what others pass to Node.SendNote.
type NoteReceiver interface {
	// ReceiveNote must not block. The content is valid only during the call.
	ReceiveNote(from *registry.Member, content string)
}

// PeerObserver is a Host that records which replicas stop and which are lost.
type PeerObserver interface {
	// ObservePeers is called once, during Start. live returns the other replicas that Node.Members names. A member
	// keeps its state after it has left.
	ObservePeers(live func() []*registry.Member)
}

// ReunionObserver is a Host that corrects the presence of its sessions.
type ReunionObserver interface {
	// Reunited must not block.
	Reunited(contract.Reunion)
}
