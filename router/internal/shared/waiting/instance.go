package waiting

import "slices"

// InstanceArbiter shares the instanceConcurrency of one session among its procedures P. The Arbiter of each procedure
// shares that procedure's part among the routers. Procedures with waiting calls stand in a line, and get the free places
// in its order. A procedure goes to the end when one of its calls is delivered.
//
// The zero value has no procedures. It is not safe for concurrent use.
type InstanceArbiter[P comparable] struct {
	// line has no entry with the zero Demand.
	line []contender[P]
	// room is what the session's calls leave of the limit, as of the last SetRoom.
	room int
	// changed reports that a part may have grown since the last call of Due.
	changed bool
	// ledger is nil without queue.share: Time.
	ledger *procedureLedger
}

type contender[P comparable] struct {
	procedure P
	Demand
	// account is nil without a ledger.
	account *account
}

// Demand is what the tickets for one procedure ask of a limit that it shares with others.
type Demand struct {
	// Held is the room that credits have reserved.
	Held int
	// Waits reports that there are tickets, and Wants that they can use a further place.
	Waits, Wants bool
}

// Demand returns the demand of the tickets. room is what the procedure's own concurrency leaves.
func (a *Arbiter[R]) Demand(room int) Demand {
	d := Demand{Waits: !a.Empty()}
	calls := 0
	for _, c := range a.claims {
		calls += max(c.Calls, c.reserved)
		if c.credited {
			d.Held += c.held()
		}
	}
	d.Wants = min(calls, room) > d.Held
	return d
}

func (a *InstanceArbiter[P]) find(p P) int {
	return slices.IndexFunc(a.line, func(c contender[P]) bool { return c.procedure == p })
}

// SetRoom sets what the session's calls leave of the limit.
func (a *InstanceArbiter[P]) SetRoom(room int) {
	a.changed = a.changed || room > a.room
	a.room = room
}

// Update sets the demand of a procedure. One that begins to wait joins the end of the line.
func (a *InstanceArbiter[P]) Update(p P, d Demand) {
	at := a.find(p)
	switch {
	case at < 0 && d.Waits:
		a.line = append(a.line, contender[P]{procedure: p, Demand: d})
	case at < 0 || a.line[at].Demand == d:
		return
	case d.Waits:
		a.line[at].Demand = d
	default:
		a.line = slices.Delete(a.line, at, at+1)
	}
	a.changed = true
}

// Served moves a procedure to the end of the line.
func (a *InstanceArbiter[P]) Served(p P) {
	at := a.find(p)
	if at >= 0 {
		served := a.line[at]
		if served.account != nil {
			a.ledger.serve(served.account)
		}
		a.line = append(slices.Delete(a.line, at, at+1), served)
		a.changed = true
	}
}

// free returns the room that no credit has reserved.
func (a *InstanceArbiter[P]) free() int {
	free := a.room
	for _, c := range a.line {
		free -= c.Held
	}
	return free
}

// Room returns the part of a procedure, including what its credits hold. A procedure that wants no place, as for a
// call that has not waited, comes after all that do.
func (a *InstanceArbiter[P]) Room(p P) int {
	held := 0
	rivals := 0
	ahead := 0
	passed := false
	for _, c := range a.line {
		switch {
		case c.procedure == p:
			held = c.Held
			passed = c.Wants
		case c.Wants:
			rivals++
			if !passed {
				ahead++
			}
		}
	}
	// The free places are dealt along the line, one at a time.
	return held + max(0, a.free()-ahead+rivals)/(rivals+1)
}

// Due returns the procedures that have a free place, unless nothing has changed since its last call.
func (a *InstanceArbiter[P]) Due() (due []P) {
	if !a.changed {
		return nil
	}
	a.changed = false
	free := a.free()
	for _, c := range a.line {
		if c.Wants && len(due) < free {
			due = append(due, c.procedure)
		}
	}
	return due
}
