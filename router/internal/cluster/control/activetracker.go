package control

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// activeCalleeTracker tracks the active callee of one procedure, so that changes can be reported.
type activeCalleeTracker struct {
	id       wamp.ID // the procedure's local ID, reserved while the procedure is tracked
	publicID wamp.ID // the procedure's latest registration ID for clients
	key      registry.ProcedureKey
	// announcedTerm is the latest election term for which the meta event about a local active callee has been published to the
	// local sessions.
	announcedTerm uint64
	activeHistory
}

// scheduleActiveCheck makes the Machine check whether p's active callee has changed, once it has handled the current message
// or request. It must be called before p's callee list changes. It returns p's tracker, or nil for a procedure that has no
// active callee to report.
func (f *Failover) scheduleActiveCheck(p *registry.Procedure, e *registry.Record) *activeCalleeTracker {
	w := f.trackers[p.ID]
	if w == nil {
		if e.Invoke != registry.First && e.Invoke != registry.Last && e.Detail == "" && !f.declaresActiveCallee(p.Key) {
			return nil
		}
		w = &activeCalleeTracker{id: f.m.Table.Hold(p.Key), key: p.Key, publicID: p.PublicID()}
		w.start(f.m.Table, p.Callees())
		f.trackers[p.ID] = w
	}
	f.dirty[p.ID] = struct{}{}
	return w
}

// declaresActiveCallee reports whether a procedure is declared with failover or with one active callee.
func (f *Failover) declaresActiveCallee(key registry.ProcedureKey) bool {
	d := f.m.Table.Declaration(key)
	return d != nil && (d.Failover != nil || d.Invoke != registry.RoundRobin && d.Invoke != registry.Random)
}

func (f *Failover) scheduleAllActiveChecks() {
	for id := range f.trackers {
		f.dirty[id] = struct{}{}
	}
}

// reportActiveChanges checks the procedures that were marked as changed, and reports each change of an active callee. It
// stops tracking the procedures that do not need it, such as those that have only ever had one callee.
func (f *Failover) reportActiveChanges() {
	for _, key := range f.election.Out.Processed {
		id, waits := f.unfinishedElections[key]
		if waits {
			delete(f.unfinishedElections, key)
			f.dirty[id] = struct{}{}
		}
	}
	if len(f.dirty) == 0 {
		return
	}
	ids := slices.Sorted(maps.Keys(f.dirty))
	f.dirty = map[wamp.ID]struct{}{} // a new map, because the builtin clear takes time proportional to the map's peak size
	for _, id := range ids {
		w := f.trackers[id]
		switch {
		case w == nil:
		case f.election.NotifyWhenDone(w.key):
			f.unfinishedElections[w.key] = id
		case !f.updateTracker(w):
			f.dirtyAtTick[id] = struct{}{}
		}
	}
}

// updateTracker reports any change of the active callee of the procedure that w tracks. It deletes w if tracking is
// unnecessary, as for an undeclared procedure that has only ever had one callee, or a procedure whose service is tracked
// instead. It returns false if it must be called again later, because the change may be only apparent, as when other routers
// still reach the old callee's router.
func (f *Failover) updateTracker(w *activeCalleeTracker) bool {
	v := registry.NoCallees
	p, ok := f.m.Table.Procedures.Get(w.id)
	if ok {
		v = p.Callees()
		w.publicID = p.PublicID()
	}
	if !f.observeActiveCallee(w, v) {
		return false
	}
	// Most procedures have only ever had one callee. That callee is the active one, so they need no tracking.
	plain := len(v.Entries) == 0 || v.Open() || len(v.Entries) == 1 && w.current.Cause == string(registry.Registered)
	if plain && !v.Guarded && !f.declaresActiveCallee(w.key) || f.decidedByService(w.key, v) {
		delete(f.trackers, w.id)
		f.m.Table.Release(w.id)
	}
	return true
}

// decidedByService reports whether all callees of a procedure belong to one WampService. That service's active instance is
// then the active callee, so the procedure need not be tracked separately.
func (f *Failover) decidedByService(key registry.ProcedureKey, v *registry.CalleeList) bool {
	if len(v.Entries) == 0 { // stop tracking, or the procedures that match a service's URI pattern could pile up
		d := f.m.Table.Declaration(key)
		return d != nil && d.Service != "" && !key.IsService()
	}
	service, follows := v.Follows()
	return follows && v.Find(func(e *registry.Entry) bool { return e.Standing().Service != service.ServiceID() }) == nil
}
