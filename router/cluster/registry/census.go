package registry

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// census keeps the figures for state reports up to date, so that a report need not scan all procedures, most of which may be
// undeclared.
type census struct {
	mu sync.Mutex
	// declared maps a local id to its procedure, for all procedures with a declaration and for the candidate lists of
	// services.
	declared map[wamp.ID]*Procedure
	// local is the number of local registrations, not counting the candidate lists of services.
	local atomic.Int64
}

// countAdded adds the new procedure p to census.declared if p has a declaration.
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

// countCallees updates the counts for state reports before next replaces the callee list of p.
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

// countDeclared rebuilds the index of declared procedures after the declarations have changed.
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

// DeclaredProcedures returns the procedures that have a declaration, and the internal procedures that hold the candidates of
// services, in no order.
func (t *Table) DeclaredProcedures() []*Procedure {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return slices.AppendSeq(make([]*Procedure, 0, len(t.census.declared)), maps.Values(t.census.declared))
}

// Census returns the number of procedures without a declaration, and the number of local registrations.
func (t *Table) Census() (undeclared, local int) {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return max(0, int(t.ProcedureCount.Load())-len(t.census.declared)), int(t.census.local.Load())
}
