package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Census returns the number of registered procedures without a WampProcedure or WampService, and the number of registrations
// of this router's callees. It takes constant time.
func (n *Node) Census() (undeclared, local int) { return n.table.Census() }

// DeclaredKeys yields the keys of the registered procedures that have a WampProcedure or WampService, in no order. It does
// not scan the other procedures.
func (n *Node) DeclaredKeys(yield func(registry.ProcedureKey) bool) {
	for _, p := range n.table.DeclaredProcedures() {
		if !p.Key.IsService() && !yield(p.Key) {
			return
		}
	}
}

// ProcedureKeys yields the keys of all registered procedures, in no order. Unlike Procedures, it builds no ProcedureInfo.
func (n *Node) ProcedureKeys(yield func(registry.ProcedureKey) bool) {
	more := true
	n.table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		if more && !p.Key.IsService() {
			more = yield(p.Key)
		}
	})
}
