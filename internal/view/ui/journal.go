package ui

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// journalSize is the maximum number of events in the journal.
	journalSize = 20000
	// formerCalleeRetention is how long the journal remembers that a callee has left its router. Other routers may still list the
	// callee during that time.
	formerCalleeRetention = 6 * time.Second
)

// Event is an entry in the page's event log: a router was lost or is back, or a callee joined, left or took over.
type Event struct {
	ID uint64 `json:"id"`
	// At is the time of the event, in Unix milliseconds.
	At int64 `json:"at"`
	// Kind is "lost" or "back" for a router, and "joined", "left" or "takeover" for a callee.
	Kind string `json:"kind"`
	// Procedure is the callee's procedure. It is nil if the event is about a router.
	Procedure *view.ProcedureKey `json:"procedure,omitempty"`
	Replica   string             `json:"replica"`
	Session   uint64             `json:"session,omitempty"`
	// Callee is the callee that joined, left or took over.
	Callee *v1alpha1.RouterCalleeState `json:"callee,omitempty"`
	// Cause is the reason for a take-over, if the router reports it.
	Cause v1alpha1.ActiveCause `json:"cause,omitempty"`
	// From is the callee that was active before a take-over.
	From *v1alpha1.RouterCalleeState `json:"from,omitempty"`
}

// journal is a bounded log of the latest events about routers and callees.
type journal struct {
	lastID  uint64
	events  []*Event
	onEvent func(*Event)
	// calleeLeftAt maps a former callee to the time at which its own router stopped listing it.
	calleeLeftAt map[formerCallee]time.Time
	// lessees maps each procedure whose calls wait for a lease to its previous active callee, which may be nil. The take-over
	// is recorded when the lease has ended.
	lessees map[view.ProcedureKey]*v1alpha1.RouterCalleeState
}

// formerCallee is a callee that has left a procedure.
type formerCallee struct {
	view.ProcedureKey
	stamp uint64
}

func (j *journal) add(e Event) {
	j.lastID++
	e.ID = j.lastID
	e.At = time.Now().UnixMilli()
	if len(j.events) >= journalSize {
		j.events = slices.Delete(j.events, 0, journalSize/10)
	}
	j.events = append(j.events, &e)
	j.onEvent(&e)
}

// eventsOf returns up to limit of a procedure's latest events, the newest first.
func (j *journal) eventsOf(key view.ProcedureKey, limit int) []Event {
	out := []Event{}
	for _, e := range slices.Backward(j.events) {
		if e.Procedure != nil && *e.Procedure == key {
			if out = append(out, *e); len(out) == limit {
				break
			}
		}
	}
	return out
}

// recordDepartures compares two lists of a procedure's callees, and records the current time for each callee of the given
// router that is missing from the newer list.
func (j *journal) recordDepartures(key view.ProcedureKey, router string, before, after []v1alpha1.RouterCalleeState) {
	for _, c := range before {
		if c.Replica == router && !containsCallee(after, c) {
			j.calleeLeftAt[formerCallee{key, c.Stamp}] = time.Now()
		}
	}
}

// prune forgets the callees that left more than formerCalleeRetention ago. By then, all routers should have removed them.
func (j *journal) prune() {
	maps.DeleteFunc(j.calleeLeftAt, func(_ formerCallee, at time.Time) bool { return time.Since(at) > formerCalleeRetention })
}

// record compares two states of a procedure, and adds an event to the journal for each callee that left, joined or took
// over.
func (h *hub) record(key view.ProcedureKey, last, next v1alpha1.RouterProcedureState) {
	for _, c := range last.Callees {
		if !containsCallee(next.Callees, c) {
			h.journal.add(Event{Kind: "left", Procedure: &key, Replica: c.Replica, Session: c.Session, Callee: &c})
		}
	}
	for _, c := range next.Callees {
		if !containsCallee(last.Callees, c) {
			h.journal.add(Event{Kind: "joined", Procedure: &key, Replica: c.Replica, Session: c.Session, Callee: &c})
		}
	}
	from := cmp.Or(h.journal.lessees[key], activeCallee(last))
	if procedureAwaitsLease(&next) {
		h.journal.lessees[key] = from
		return
	}
	delete(h.journal.lessees, key)
	to := activeCallee(next)
	if from == nil || to == nil || from.Stamp == to.Stamp || from.Away && from.Instance == to.Instance {
		return
	}
	e := Event{Kind: "takeover", Procedure: &key, Replica: to.Replica, Session: to.Session, Callee: to, From: from}
	if n := len(next.ActiveChanges); n > 0 && next.ActiveChanges[n-1].ToStamp == to.Stamp {
		e.Cause = next.ActiveChanges[n-1].Cause
	}
	h.journal.add(e)
}

// containsCallee reports whether callees contains c. It compares only the identifying fields, because the callee may have been
// ejected or readmitted meanwhile.
func containsCallee(callees []v1alpha1.RouterCalleeState, c v1alpha1.RouterCalleeState) bool {
	return slices.ContainsFunc(callees, func(other v1alpha1.RouterCalleeState) bool {
		return other.Stamp == c.Stamp && other.Session == c.Session
	})
}

// activeCallee returns the callee that gets all calls of p. It returns nil if there is none, or if the invocation policy spreads
// the calls over the callees.
func activeCallee(p v1alpha1.RouterProcedureState) *v1alpha1.RouterCalleeState {
	return view.Procedure{Invoke: p.Invoke, Callees: p.Callees, ActiveStamp: p.Active}.Active()
}
