// Package nodehost defines the optional interfaces that a cluster.Host may implement. They are separate because cluster.Host
// is released, and so cannot gain methods.
package nodehost

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// MetaFilter is a Host that gets only the meta events that it wants.
type MetaFilter interface {
	// WantsMeta reports whether the Host needs a realm's meta events of the given kind. It must not block, nor call the
	// node.
	WantsMeta(realm string, kind control.MetaKind) bool
}

// NoteReceiver is a Host that receives the messages that other routers send with Node.SendNote.
type NoteReceiver interface {
	// ReceiveNote handles a message from another router. It must not block, and content is valid only during the call.
	ReceiveNote(from *registry.Member, content string)
}

// PeerObserver is a Host that records which routers stop and which are lost.
type PeerObserver interface {
	// ObservePeers is called once, during cluster.Start. live returns the other routers that Node.Members lists. A returned
	// Member keeps its last state after that router has left.
	ObservePeers(live func() []*registry.Member)
}

// ReconnectObserver is a Host that is notified when an unreachable router is connected again, so that it can announce its
// sessions anew.
type ReconnectObserver interface {
	// RouterReconnected is called when a router that was unreachable is connected again. It must not block.
	RouterReconnected(contract.RouterReconnection)
}
