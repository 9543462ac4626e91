package wire

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Procedure identifies the procedure that a frame concerns.
//
// An id is local to a router; see registry/names.go. So the sender adds the name to a frame that has only the id,
// and the receiver replaces the id by its own.
type Procedure struct {
	ID wamp.ID
	// Name is the zero value if it is not known.
	Name registry.ProcedureKey

	// found is what UseLocalID has found in the table of the receiver, or nil. It saves Find a second look-up.
	found *registry.Procedure
}

// Named reports whether the name is known.
func (p *Procedure) Named() bool { return p.Name != registry.ProcedureKey{} }

// Find returns the procedure in the table of this router.
func (p *Procedure) Find(table *registry.Table) (*registry.Procedure, bool) {
	if p.found != nil {
		return p.found, true
	}
	found, ok := table.Procedures.Get(p.ID)
	if !ok || p.Named() && found.Key != p.Name {
		return nil, false
	}
	return found, true
}

// AddName adds the name of the frame's procedure, unless the frame has it.
func (f *Frame) AddName(table *registry.Table) {
	if f.procedure.ID != 0 && !f.procedure.Named() {
		f.procedure.Name, _ = table.KeyOf(f.procedure.ID)
	}
}

// UseLocalID replaces the sender's id of the procedure in a frame that has arrived.
func (f *Frame) UseLocalID(table *registry.Table) {
	p := &f.procedure
	p.found = nil
	if !p.Named() {
		return
	}
	// Unless two names have the same hash, all routers have the same id for a name.
	found, ok := table.Procedures.Get(p.ID)
	if ok && found.Key == p.Name {
		p.found = found
		return
	}
	p.ID = table.IDOf(p.Name)
}
