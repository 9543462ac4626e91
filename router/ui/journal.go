package ui

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// journalSize is how many events are kept.
	journalSize = 20000
	// departureKept is how long another router may still list a callee that has left its own.
	departureKept = 6 * time.Second
)

// Event is something that has happened in the cluster.
type Event struct {
	ID uint64 `json:"id"`
	// At is in milliseconds since 1970.
	At int64 `json:"at"`
	// Kind is lost or back for a replica, and joined, left or takeover for a callee.
	Kind string `json:"kind"`
	// Procedure is nil for events of replicas.
	Procedure *Key   `json:"procedure,omitempty"`
	Replica   string `json:"replica"`
	Session   uint64 `json:"session,omitempty"`
	// Callee is the one that joined, left or took over.
	Callee *v1alpha1.RouterCalleeState `json:"callee,omitempty"`
	// Cause is the reason for a take-over, if the router reports it.
	Cause v1alpha1.ActiveCause `json:"cause,omitempty"`
	// From is the callee that had the calls before a take-over.
	From *v1alpha1.RouterCalleeState `json:"from,omitempty"`
	// Milliseconds is always 0. Routers learn when they notice that a callee has failed, and not when it
	// failed, so they cannot tell how long a procedure was without service.
	//
	// Deprecated: Measure the time at a caller.
	Milliseconds float64 `json:"milliseconds,omitempty"`
}

// journal has the latest events.
type journal struct {
	last     uint64
	events   []*Event
	announce func(*Event)
	// departures has when the router of a callee stopped listing it.
	departures map[formerCallee]time.Time
}

// formerCallee is a callee that has left a procedure.
type formerCallee struct {
	Key
	stamp uint64
}

func (j *journal) add(e Event) {
	j.last++
	e.ID = j.last
	e.At = time.Now().UnixMilli()
	if len(j.events) >= journalSize {
		j.events = slices.Delete(j.events, 0, journalSize/10)
	}
	j.events = append(j.events, &e)
	j.announce(&e)
}

// of returns the latest events of a procedure, the newest first.
func (j *journal) of(key Key, most int) []Event {
	out := []Event{}
	for _, e := range slices.Backward(j.events) {
		if e.Procedure != nil && *e.Procedure == key {
			if out = append(out, *e); len(out) == most {
				break
			}
		}
	}
	return out
}

// departed notes which of its own callees a router does not list any more.
func (j *journal) departed(key Key, router string, before, after []v1alpha1.RouterCalleeState) {
	for _, c := range before {
		if c.Replica == router && !listed(after, c) {
			j.departures[formerCallee{key, c.Stamp}] = time.Now()
		}
	}
}

// prune forgets the departures that all routers have learned of.
func (j *journal) prune() {
	maps.DeleteFunc(j.departures, func(_ formerCallee, at time.Time) bool { return time.Since(at) > departureKept })
}

// record adds the events of a change of a procedure.
func (h *hub) record(key Key, last, next v1alpha1.RouterProcedureState) {
	for _, c := range last.Callees {
		if !listed(next.Callees, c) {
			h.journal.add(Event{Kind: "left", Procedure: &key, Replica: c.Replica, Session: c.Session, Callee: &c})
		}
	}
	for _, c := range next.Callees {
		if !listed(last.Callees, c) {
			h.journal.add(Event{Kind: "joined", Procedure: &key, Replica: c.Replica, Session: c.Session, Callee: &c})
		}
	}
	from, to := active(last), active(next)
	if from == nil || to == nil || from.Stamp == to.Stamp || from.Away && from.Instance == to.Instance {
		return
	}
	e := Event{Kind: "takeover", Procedure: &key, Replica: to.Replica, Session: to.Session, Callee: to, From: from}
	if n := len(next.ActiveChanges); n > 0 && next.ActiveChanges[n-1].ToStamp == to.Stamp {
		e.Cause = next.ActiveChanges[n-1].Cause
	}
	h.journal.add(e)
}

// listed reports whether a callee is on a list. It may have been ejected or admitted meanwhile.
func listed(callees []v1alpha1.RouterCalleeState, c v1alpha1.RouterCalleeState) bool {
	return slices.ContainsFunc(callees, func(other v1alpha1.RouterCalleeState) bool {
		return other.Stamp == c.Stamp && other.Session == c.Session
	})
}

// active returns the callee that gets all calls; nil if there is none or the policy shares them.
func active(p v1alpha1.RouterProcedureState) *v1alpha1.RouterCalleeState {
	return view.Procedure{Invoke: p.Invoke, Callees: p.Callees, ActiveStamp: p.Active}.Active()
}
