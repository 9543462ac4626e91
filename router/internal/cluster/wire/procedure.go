package wire

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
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

	// cached is the procedure's entry in the receiving router's registry, if it was found when the frame arrived, or nil. It
	// saves a second lookup.
	cached *registry.Procedure
}

// Named reports whether the name is known.
func (p *Procedure) Named() bool { return p.Name != registry.ProcedureKey{} }

// Find looks the procedure up in this router's registry, and reports whether it exists.
func (p *Procedure) Find(table *registry.Table) (*registry.Procedure, bool) {
	if p.cached != nil {
		return p.cached, true
	}
	found, ok := table.Procedures.Get(p.ID)
	if !ok || p.Named() && found.Key != p.Name {
		return nil, false
	}
	return found, true
}

// AddName looks up the name of the frame's procedure by its ID, and adds it if the frame has no name yet.
func (f *Frame) AddName(table *registry.Table) {
	if f.procedure.ID != 0 && !f.procedure.Named() {
		f.procedure.Name, _ = table.KeyOf(f.procedure.ID)
	}
}

// UseLocalID replaces the sender's procedure ID in a received frame with this router's ID for the same name.
func (f *Frame) UseLocalID(table *registry.Table) {
	p := &f.procedure
	p.cached = nil
	if !p.Named() {
		return
	}
	// Try the sender's id first. Ids are hashes of the names, so they are the same at all routers unless two names collide.
	found, ok := table.Procedures.Get(p.ID)
	if ok && found.Key == p.Name {
		p.cached = found
		return
	}
	p.ID = table.IDOf(p.Name)
}
