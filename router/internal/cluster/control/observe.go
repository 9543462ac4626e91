package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// maxActiveChanges is how many changes of its active callee are kept for a procedure.
const maxActiveChanges = 8

// Activation describes the active callee of a procedure. Stamp is the sequence number of its registration, or 0 if no callee
// is active.
type Activation struct {
	registry.CalleeName
	Stamp, Term uint64
	Cause       string
}

// ActiveChange is a change of the active callee, at a time in microseconds since 1970.
type ActiveChange struct {
	At       int64
	From, To Activation
}

// activeHistory holds the current and past active callees of a procedure, as this replica has seen them.
type activeHistory struct {
	current Activation
	// last is the most recent active callee. Unlike current, it is not cleared during a handover. lastPosition is its
	// position in the failover order, and lastRemovalCause is why its registration was removed.
	last             Activation
	lastPosition     uint64
	lastRemovalCause registry.Cause
	// lastCrashed is Standing.Crashed of the most recent active callee. It is valid once its registration has been removed.
	lastCrashed bool
	// lastLostWhileIsolated is true if the most recent active callee was lost while this router was cut off from the others. The callee
	// may still be active elsewhere.
	lastLostWhileIsolated bool
	maxFailoverPosition   uint64 // the highest position in the failover order seen so far
	changes               []ActiveChange
	counts                map[string]uint64 // maps each cause to its number of changes
	// lastPreferredInstance identifies the most recently active instance if failover.prefer names it, and is otherwise 0. lastActivatedAt
	// is when that instance became active.
	lastPreferredInstance uint64
	lastActivatedAt       time.Time
	// lastPreferredGroup is the group of the most recently active instance, or ""; see groupOf.
	lastPreferredGroup string
	// failures maps each preferred instance to its consecutive failures, which delay a failback to it. groupFailures does the
	// same for each group.
	failures      map[uint64]failureCount
	groupFailures map[string]groupFailureCount
}

func (h *activeHistory) start(t *registry.Table, v *registry.CalleeList) {
	e := v.Active()
	if len(v.Entries) == 1 && !v.Open() && !v.Held { // a sole callee is active even while its router is unreachable
		e = &v.Entries[0]
	}
	if e != nil {
		h.current = Activation{CalleeName: t.NameOf(e), Stamp: e.Stamp, Cause: string(registry.Registered)}
		if _, follows := v.Follows(); follows {
			h.current.Term = v.Tenure(e).Term
		}
		h.last = h.current
		h.lastPosition = e.Place()
		h.maxFailoverPosition = e.Place()
	}
}

// noteRemoval records why e is leaving the callee list, if e is the last active callee.
func (t *activeCalleeTracker) noteRemoval(e *registry.Entry) {
	if e.Stamp == t.last.Stamp {
		t.lastRemovalCause = election.CauseOfLeaving(e)
		t.lastCrashed = e.Standing().Crashed
	}
}

// causeOf infers why the last active callee was replaced. The parameter next is the new active callee, or nil.
func (h *activeHistory) causeOf(v *registry.CalleeList, next *registry.Entry) registry.Cause {
	last := v.Find(func(e *registry.Entry) bool { return e.Stamp == h.last.Stamp })
	if last == nil {
		return cmp.Or(h.lastRemovalCause, registry.Registered)
	}
	_, handicap := last.Handicap()
	if handicap == registry.RouterLost && last.Member.Draining.Load() { // the router has left at the end of its drain
		handicap = registry.Drain
	}
	switch cause := cmp.Or(last.Standing().Handover, handicap); {
	case cause != "":
		return cause
	case next == nil:
		return registry.RouterLost // the callee is still registered, but no longer elected
	case next.Place() > h.maxFailoverPosition:
		return registry.Registered
	}
	return registry.Recovered
}

// observeActiveCallee records and announces any change of the active callee in v. It returns false if it must be called
// again later, because the change may be only apparent, as when other routers still reach the old callee's router.
func (f *Failover) observeActiveCallee(w *activeCalleeTracker, v *registry.CalleeList) bool {
	var now Activation
	e := v.Active()
	if e != nil {
		now = Activation{Stamp: e.Stamp, Term: v.Tenure(e).Term, Cause: string(v.Tenure(e).Cause)}
	}
	if _, follows := v.Follows(); follows {
		f.observeServiceProcedure(w, e, now)
		return true
	}
	if now.Stamp == w.current.Stamp && !v.Held { // the callee stays active when the procedure's election is turned off
		w.current.Term = now.Term
	}
	if now.Stamp != w.current.Stamp || now.Term != w.current.Term || len(v.Entries) == 0 && w.last.Stamp != 0 && !w.lastLostWhileIsolated {
		if len(v.Entries) > 0 && f.isActiveChangeUnconfirmed(w, v, e) {
			return false
		}
		now.Cause = cmp.Or(now.Cause, string(w.causeOf(v, e)))
		switch {
		case e != nil:
			now.CalleeName = f.m.Table.NameOf(e)
			f.recordChange(w, v, now, e.Place())
			w.lastActivatedAt = f.m.Now
		case w.lastRemovalCause == registry.RouterLost && (f.members.CutOff || w.lastLostWhileIsolated):
			w.lastLostWhileIsolated = true
		case len(v.Entries) == 0:
			f.recordChange(w, v, now, 0)
		default:
			w.noteFailureAtHandover(v, f.m.Now)
		}
		if now.Stamp != 0 || w.current.Stamp != 0 {
			f.announceActiveCallee(w, e, now)
		}
		w.current = now
		f.m.Out.ChangedProcedures = append(f.m.Out.ChangedProcedures, w.key)
	}
	w.maxFailoverPosition = max(w.maxFailoverPosition, v.LatestPlace())
	w.noteRecoveries(v)
	f.noteGroupRecoveries(w, v)
	if e != nil && e.Standing().Rank > 0 {
		w.lastPreferredInstance = e.Standing().Identity
		if w.lastPreferredGroup == "" { // the authid is unknown once the session has ended
			w.lastPreferredGroup = f.groupOf(w.key, e)
		}
	}
	return true
}

// observeServiceProcedure emits a meta event when a service's active instance has registered or unregistered the procedure of w. A
// change of the active instance itself is reported once, for the service.
func (f *Failover) observeServiceProcedure(w *activeCalleeTracker, e *registry.Entry, now Activation) {
	if now.Stamp == w.current.Stamp && now.Term == w.current.Term {
		return
	}
	if e != nil {
		now.CalleeName = f.m.Table.NameOf(e)
		w.last = now
		w.lastPosition = e.Place()
	}
	w.current = now
	f.m.emit(activeEvent(w, now))
}

func activeEvent(w *activeCalleeTracker, now Activation) MetaEvent {
	return MetaEvent{Kind: RegistrationActive, Realm: w.key.Realm, Session: now.Session, URI: w.key.URI, Match: w.key.Match, ID: w.publicID, Active: &now}
}

// announceActiveCallee emits the meta event for the new active callee e, which may be nil. An elected local callee gets no calls until
// the event has been published, so that it learns its election term before its first INVOCATION.
func (f *Failover) announceActiveCallee(w *activeCalleeTracker, e *registry.Entry, now Activation) {
	event := activeEvent(w, now)
	// A procedure of a service can lose its last callee while the service keeps its active instance.
	d := f.m.Table.Declaration(w.key)
	ownElection := d != nil && d.Failover != nil && f.election.ServiceFor(w.key) == ""
	event.Elected = w.key.IsService() || ownElection || now.Term != 0
	if e != nil && e.Handle != nil && now.Term != 0 && f.m.Resume != nil {
		key := w.key
		event.Announcement = &Announcement{func() {
			f.m.Resume(func(m *Machine) { m.Failover.noteAnnounced(key, now) })
		}}
	}
	f.m.emit(event)
}

// Announcement is a handle for reporting that the meta event about a new active callee has been published. Calls to that
// callee wait until then.
type Announcement struct{ published func() }

// Published must be called, without the lock of the machine, when the event has been written to its subscribers.
func (a *Announcement) Published() { a.published() }

func (f *Failover) noteAnnounced(key registry.ProcedureKey, active Activation) {
	defer f.m.EndStep()
	p, ok := f.m.Table.Find(key)
	if !ok {
		return
	}
	if e := p.Callees().FindLocal(active.Stamp); e != nil {
		r := p.Record(e)
		w := f.scheduleActiveCheck(p, &registry.Record{Invoke: registry.First})
		w.announcedTerm = max(w.announcedTerm, active.Term) // announcements can complete in any order
		f.m.updateRecord(f.m.Self, &r)
	}
}

// awaitsAnnouncement reports whether the local callee e was elected as the active callee, but the meta event about that is
// not published yet. announced is the election term of the last published event.
func (f *Failover) awaitsAnnouncement(e *registry.Entry, announced uint64) bool {
	term := e.Standing().Term
	return f.m.Resume != nil && f.m.State != Joining && term > announced
}

// recordChange adds a change of the active callee to the procedure's history, unless the same instance is active again.
func (f *Failover) recordChange(w *activeCalleeTracker, v *registry.CalleeList, now Activation, position uint64) {
	if position != w.lastPosition && now.Stamp != w.last.Stamp && f.m.State != Joining && f.declaresActiveCallee(w.key) {
		change := ActiveChange{At: f.m.Now.UnixMicro(), From: w.last, To: now}
		if change.To.Cause == string(registry.Returned) { // this replica missed the instance's earlier activation
			change.To.Cause = string(registry.Recovered)
		}
		if n := len(w.changes); n > 0 {
			change.At = max(change.At, w.changes[n-1].At+1)
		} else {
			w.counts = map[string]uint64{}
		}
		w.changes = append(w.changes[max(0, len(w.changes)+1-maxActiveChanges):], change)
		w.counts[change.To.Cause]++
		w.noteFailure(v, registry.Cause(change.To.Cause), f.m.Now)
	}
	w.lastPreferredInstance = 0
	w.lastPreferredGroup = ""
	w.last = now
	w.lastPosition = position
	w.lastRemovalCause = ""
	w.lastLostWhileIsolated = false
}

// Activation returns the active callee of a procedure.
func (f *Failover) Activation(p *registry.Procedure) Activation {
	if service := f.electionOf(p); service != p {
		active := f.Activation(service)
		e := p.Callees().Find(func(e *registry.Entry) bool { return e.Session == active.Session })
		if e == nil {
			return Activation{Cause: active.Cause}
		}
		active.Stamp = e.Stamp
		return active
	}
	if w := f.trackers[p.ID]; w != nil {
		return w.current
	}
	var o activeHistory
	o.start(f.m.Table, p.Callees())
	return o.current
}

// Describe returns a description of p and its callees. During a handover, it still names the previous active callee as
// active, for as long as that callee is listed.
func (f *Failover) Describe(p *registry.Procedure) registry.ProcedureInfo {
	info := p.Info()
	w := f.trackers[p.ID]
	if _, follows := p.Callees().Follows(); w != nil && !follows && !p.Callees().Open() && slices.ContainsFunc(info.Callees, func(c registry.CalleeInfo) bool { return c.Stamp == w.last.Stamp }) {
		info.Active, info.Term = w.last.Stamp, w.current.Term
	}
	return info
}

// ActiveChanges returns the last changes of the active callee of a declared procedure, and the number of all
// changes by cause.
func (f *Failover) ActiveChanges(key registry.ProcedureKey) ([]ActiveChange, map[string]uint64) {
	if w := f.trackers[f.m.Table.IDOf(key)]; w != nil {
		return slices.Clone(w.changes), maps.Clone(w.counts)
	}
	return nil, nil
}
