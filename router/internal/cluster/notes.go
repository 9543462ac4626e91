package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// SendNote sends a part of this router's incident history to another router. It returns false if there is no open link.
func (n *Node) SendNote(to *registry.Member, content string) bool {
	return wire.Send(to, nil, wire.Note{Content: content})
}

// receiveIncidentHistory reports whether f carries a part of another router's incident history. If so, it passes the content
// to the Host.
func (n *Node) receiveIncidentHistory(from *registry.Member, f *wire.Frame) bool {
	if f.Kind != wire.KindNote {
		return false
	}
	n.host.ReceiveNote(from, f.Note().Content)
	return true
}
