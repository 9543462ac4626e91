package ui

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// journalSize is how many events are kept.
	journalSize = 20000
	// settled is how long reports may change the duration of a take-over.
	settled = 3 * time.Second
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
	// Milliseconds is how long the take-over took: from the first sign that the former callee was gone until
	// each router that reported it sends its calls to the next one.
	Milliseconds float64 `json:"milliseconds,omitempty"`

	began time.Time
	// measured reports that routers can change the duration: the former callee is gone.
	measured bool
}

// journal has the latest events, and the times at which routers noticed that callees and replicas were gone.
type journal struct {
	last       uint64
	events     []*Event
	announce   func(*Event)
	departures map[departure]map[string]time.Time // by the name of the router that noticed
	broken     map[string]map[string]time.Time    // by replica, and the router that lost its link with it
}

// departure is a callee that has left a procedure.
type departure struct {
	Key
	stamp uint64
}

func (j *journal) add(e Event) *Event {
	j.last++
	e.ID, e.began = j.last, time.Now()
	e.At = e.began.UnixMilli()
	if len(j.events) >= journalSize {
		j.events = slices.Delete(j.events, 0, journalSize/10)
	}
	j.events = append(j.events, &e)
	j.announce(&e)
	return &e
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

// departed notes which callees a router does not list any more.
func (j *journal) departed(key Key, by string, before, after []v1alpha1.RouterCalleeState, at time.Time) {
	for _, c := range before {
		if listed(after, c) {
			continue
		}
		d := departure{key, c.Stamp}
		if j.departures[d] == nil {
			j.departures[d] = map[string]time.Time{}
		}
		j.departures[d][by] = at
	}
}

// prune forgets departures that no take-over is measured with any more.
func (j *journal) prune() {
	maps.DeleteFunc(j.departures, func(_ departure, noticed map[string]time.Time) bool {
		for _, at := range noticed {
			if time.Since(at) > 2*settled {
				return true
			}
		}
		return false
	})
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
	e := h.journal.add(Event{Kind: "takeover", Procedure: &key, Replica: to.Replica, Session: to.Session, Callee: to, From: from})
	if n := len(next.ActiveChanges); n > 0 && next.ActiveChanges[n-1].ToStamp == to.Stamp {
		e.Cause = next.ActiveChanges[n-1].Cause
	}
	// A callee can be replaced before it leaves the list.
	if !listed(next.Callees, *from) || e.Cause != v1alpha1.CauseSwitchover && e.Cause != v1alpha1.CauseFailback {
		e.measured, e.Milliseconds = true, h.duration(e)
	}
}

// listed reports whether a callee is on a list. It may have been ejected or admitted meanwhile.
func listed(callees []v1alpha1.RouterCalleeState, c v1alpha1.RouterCalleeState) bool {
	return slices.ContainsFunc(callees, func(other v1alpha1.RouterCalleeState) bool {
		return other.Stamp == c.Stamp && other.Session == c.Session
	})
}

// active returns the callee that gets all calls; nil if there is none or the policy shares them.
func active(p v1alpha1.RouterProcedureState) *v1alpha1.RouterCalleeState {
	if len(p.Callees) == 0 || p.Invoke == v1alpha1.InvokeRoundRobin || p.Invoke == v1alpha1.InvokeRandom {
		return nil
	}
	order := slices.Clone(p.Callees)
	if at := slices.IndexFunc(order, func(c v1alpha1.RouterCalleeState) bool { return c.Stamp == p.Active }); at >= 0 {
		return &order[at]
	}
	// Routers before 0.3.0 do not report it.
	if p.Invoke == v1alpha1.InvokeLast {
		slices.Reverse(order)
	}
	at := slices.IndexFunc(order, func(c v1alpha1.RouterCalleeState) bool { return c.EjectedUntil == 0 })
	return &order[max(at, 0)]
}

// duration returns how long a take-over took in milliseconds, as far as routers have reported it.
func (h *hub) duration(e *Event) float64 {
	var first, last time.Time
	sign := func(at time.Time) {
		if first.IsZero() || at.Before(first) {
			first = at
		}
	}
	replica := h.peers[e.From.Replica]
	for router, at := range h.journal.departures[departure{*e.Procedure, e.From.Stamp}] {
		// Calls avoid a replica as soon as the link with it is broken. It stays listed a little longer.
		if broke, ok := h.journal.broken[e.From.Replica][router]; ok && broke.Before(at) {
			at = broke
		}
		if sign(at); at.After(last) && router != e.From.Replica {
			last = at
		}
	}
	if last.IsZero() {
		return 0
	}
	switch {
	case replica == nil:
	case !replica.connected && replica.lostAt.After(last.Add(-settled)):
		sign(replica.lostAt)
	case replica.connected && h.speaker != nil && !h.speaker.sees(replica.Name):
		sign(replica.heard) // it is silent
	}
	return max(float64(last.Sub(first).Microseconds())/1000, 0.1)
}

// remeasure corrects the durations of the latest take-overs when more routers have reported them.
func (h *hub) remeasure() {
	for _, e := range slices.Backward(h.journal.events) {
		if time.Since(e.began) > settled {
			return
		}
		if !e.measured {
			continue
		}
		if now := h.duration(e); now != 0 && now != e.Milliseconds {
			e.Milliseconds = now
			h.journal.announce(e)
		}
	}
}

// askLinks requests from the other routers when their links with a lost one broke. They report it only briefly.
func (h *hub) askLinks(gone *peer) {
	ctx, broken := h.ctx, map[string]time.Time{}
	h.journal.broken[gone.Name] = broken
	for _, p := range h.peers {
		if p == gone || !p.connected {
			continue
		}
		h.wg.Go(func() {
			for range 3 {
				got, err := ask[v1alpha1.RouterLinks](ctx, p, "/v1/links")
				if err != nil || h.noteBroken(p, gone.Name, got, broken) {
					return
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(10 * time.Millisecond):
				}
			}
		})
	}
}

// noteBroken reports whether the link is broken.
func (h *hub) noteBroken(p *peer, gone string, got *v1alpha1.RouterLinks, broken map[string]time.Time) bool {
	now := time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, l := range got.Links {
		if l.Replica == gone && !l.Up && l.SinceAgo > 0 {
			broken[p.Name] = now.Add(-time.Duration(l.SinceAgo) * time.Microsecond)
			h.remeasure()
			return true
		}
	}
	return false
}
