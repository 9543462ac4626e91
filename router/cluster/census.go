package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Census returns the number of registered procedures that nothing declares, and that of the registrations of callees
// here. It takes constant time.
func (n *Node) Census() (undeclared, local int) { return n.table.Census() }

// DeclaredKeys yields the registered procedures that have a declaration, in no order. It reads no others.
func (n *Node) DeclaredKeys(yield func(registry.ProcedureKey) bool) {
	for _, p := range n.table.DeclaredProcedures() {
		if !p.Key.IsService() && !yield(p.Key) {
			return
		}
	}
}

// ProcedureKeys yields all registered procedures, in no order. Unlike Procedures it describes none.
func (n *Node) ProcedureKeys(yield func(registry.ProcedureKey) bool) {
	more := true
	n.table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		if more && !p.Key.IsService() {
			more = yield(p.Key)
		}
	})
}
