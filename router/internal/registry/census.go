package registry

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// procedureStats tracks the procedures that have a WampProcedure or WampService, and the number of local registrations. It saves the
// router's state reports a scan of all procedures.
type procedureStats struct {
	mu sync.Mutex
	// declared holds, by id, the procedures that a WampProcedure or WampService covers, and the internal pseudo-procedures
	// that list each service's instances.
	declared map[wamp.ID]*Procedure
	// localRegistrations is the number of registrations that clients have made at this router.
	localRegistrations atomic.Int64
}

// indexIfDeclared adds the new procedure p to the index for state reports, if a WampProcedure or WampService covers it.
func (t *Table) indexIfDeclared(p *Procedure) {
	if t.Declaration(p.Key) == nil {
		return
	}
	t.stats.mu.Lock()
	defer t.stats.mu.Unlock()
	if t.stats.declared == nil {
		t.stats.declared = map[wamp.ID]*Procedure{}
	}
	t.stats.declared[p.ID] = p
}

// countCallees updates the counts for state reports before next replaces the callee list of p.
func (t *Table) countCallees(p *Procedure, next *CalleeList) {
	if !p.Key.IsService() {
		t.stats.localRegistrations.Add(int64(next.summary().local - p.Callees().summary().local))
	}
	if len(next.Entries) == 0 {
		t.stats.mu.Lock()
		defer t.stats.mu.Unlock()
		delete(t.stats.declared, p.ID)
	}
}

// rebuildDeclaredIndex rebuilds the index of declared procedures after the declarations have changed.
func (t *Table) rebuildDeclaredIndex() {
	declared := map[wamp.ID]*Procedure{}
	t.Procedures.Each(func(id wamp.ID, p *Procedure) {
		if t.Declaration(p.Key) != nil {
			declared[id] = p
		}
	})
	t.stats.mu.Lock()
	defer t.stats.mu.Unlock()
	t.stats.declared = declared
}

// DeclaredProcedures returns the procedures that a WampProcedure or WampService covers, and the internal pseudo-procedures
// that list each service's instances, in no order.
func (t *Table) DeclaredProcedures() []*Procedure {
	t.stats.mu.Lock()
	defer t.stats.mu.Unlock()
	return slices.AppendSeq(make([]*Procedure, 0, len(t.stats.declared)), maps.Values(t.stats.declared))
}

// Census returns the number of procedures that no WampProcedure or WampService covers, and the number of local
// registrations.
func (t *Table) Census() (undeclared, local int) {
	t.stats.mu.Lock()
	defer t.stats.mu.Unlock()
	return max(0, int(t.ProcedureCount.Load())-len(t.stats.declared)), int(t.stats.localRegistrations.Load())
}
