package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// SendNote sends a message that the cluster does not interpret to another router. It returns false if there is no open link.
func (n *Node) SendNote(to *registry.Member, note wire.Note) bool {
	return wire.Send(to, nil, note)
}

// receiveNote reports whether f is a note from another router. If so, it passes the note to the Host, which handles
// incident histories and the handover of webhook events.
func (n *Node) receiveNote(from *registry.Member, f *wire.Frame) bool {
	if f.Kind != wire.KindNote {
		return false
	}
	n.host.ReceiveNote(from, f.Note())
	return true
}
