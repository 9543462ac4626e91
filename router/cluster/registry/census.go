package registry

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// census answers reports without a walk over all procedures, most of which may be undeclared.
type census struct {
	mu sync.Mutex
	// declared has the procedures of the table that have a declaration, including the elections of services.
	declared map[wamp.ID]*Procedure
	// local is the number of callees here, in all procedures but those elections.
	local atomic.Int64
}

// countAdded notes a procedure that was added to the table.
func (t *Table) countAdded(p *Procedure) {
	if t.Declaration(p.Key) == nil {
		return
	}
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	if t.census.declared == nil {
		t.census.declared = map[wamp.ID]*Procedure{}
	}
	t.census.declared[p.ID] = p
}

// countCallees notes that next is about to replace the list of a procedure.
func (t *Table) countCallees(p *Procedure, next *CalleeList) {
	if !p.Key.IsService() {
		t.census.local.Add(int64(next.summary().local - p.Callees().summary().local))
	}
	if len(next.Entries) == 0 {
		t.census.mu.Lock()
		defer t.census.mu.Unlock()
		delete(t.census.declared, p.ID)
	}
}

// countDeclared finds the declared procedures anew.
func (t *Table) countDeclared() {
	declared := map[wamp.ID]*Procedure{}
	t.Procedures.Each(func(id wamp.ID, p *Procedure) {
		if t.Declaration(p.Key) != nil {
			declared[id] = p
		}
	})
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	t.census.declared = declared
}

// DeclaredProcedures returns the procedures that have a declaration and the elections of services, in no order.
func (t *Table) DeclaredProcedures() []*Procedure {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return slices.AppendSeq(make([]*Procedure, 0, len(t.census.declared)), maps.Values(t.census.declared))
}

// Census returns the number of procedures without a declaration, and that of the registrations of callees here.
func (t *Table) Census() (undeclared, local int) {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return max(0, int(t.ProcedureCount.Load())-len(t.census.declared)), int(t.census.local.Load())
}
