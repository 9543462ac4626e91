package registry

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// census tracks the procedures that have a WampProcedure or WampService, and the number of local registrations. It saves the
// router's state reports a scan of all procedures.
type census struct {
	mu sync.Mutex
	// declared holds, by id, the procedures that a WampProcedure or WampService covers, and the internal pseudo-procedures
	// that list each service's instances.
	declared map[wamp.ID]*Procedure
	// local is the number of registrations that clients have made at this router.
	local atomic.Int64
}

// countAdded adds the new procedure p to the index for state reports, if a WampProcedure or WampService covers it.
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

// DeclaredProcedures returns the procedures that a WampProcedure or WampService covers, and the internal pseudo-procedures
// that list each service's instances, in no order.
func (t *Table) DeclaredProcedures() []*Procedure {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return slices.AppendSeq(make([]*Procedure, 0, len(t.census.declared)), maps.Values(t.census.declared))
}

// Census returns the number of procedures that no WampProcedure or WampService covers, and the number of local
// registrations.
func (t *Table) Census() (undeclared, local int) {
	t.census.mu.Lock()
	defer t.census.mu.Unlock()
	return max(0, int(t.ProcedureCount.Load())-len(t.census.declared)), int(t.census.local.Load())
}
