package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// ForgetRealm deletes the node's state for a realm. For some time before, the realm must have had no local sessions, and no
// registrations or subscriptions at any router. The name can be used again later.
func (n *Node) ForgetRealm(name string) {
	n.realms.Delete(name)
	n.step(func(m *control.Machine) {
		delete(m.KeptRealms, name)
		m.Table.ForgetRealm(name)
	})
	n.core.ForgetRealm(name)
	n.events.ForgetRealm(name)
}

// ForgetMembers drops the references to routers that were already gone at its previous call, so that their memory can be
// freed. Only one goroutine may call it.
func (n *Node) ForgetMembers() {
	n.calls.ExpireOwnerLookups()
	before := n.goneMembers
	n.goneMembers = map[*registry.Member]bool{}
	for _, m := range n.table.AllMembers() {
		for key := range m.LastLostCallVia.Range {
			lost := key.(*registry.Member)
			switch {
			case n.table.Member(lost.Hash) == lost:
			case before[lost]:
				m.LastLostCallVia.Delete(lost)
			default:
				n.goneMembers[lost] = true
				// A departed router's LastLostCallVia is never read again, but refers to other routers. Clear it, or
				// repeated restarts would build a chain of references that keeps all earlier members in memory.
				lost.LastLostCallVia.Clear()
			}
		}
	}
}
