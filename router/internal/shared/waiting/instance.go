package waiting

import "slices"

// InstanceArbiter divides instanceConcurrency, the limit on all open calls of one callee session, among the session's
// procedures P. The Arbiter of each procedure then divides that procedure's share among the routers. Procedures with waiting
// calls are served in round-robin order: a procedure moves to the end when one of its calls is delivered.
//
// The zero value has no procedures. It is not safe for concurrent use.
type InstanceArbiter[P comparable] struct {
	// order lists the procedures with waiting calls, starting with the next to be served. No entry has the zero Demand.
	order []contender[P]
	// capacity is how many more calls the callee's session accepts: instanceConcurrency minus its open calls, as of the last
	// SetCapacity.
	room int
	// changed is true if a procedure's share of the session's free capacity may have grown since the last call of TakeReady.
	changed bool
	// usage records how long each procedure's calls have occupied the session. It is nil unless queue.share is Time.
	usage *procedureUsageTable
}

type contender[P comparable] struct {
	procedure P
	Demand
	// account records how long the procedure's calls have occupied the callee's session. It is nil unless queue.share is
	// Time.
	account *account
}

// Demand says how much of a callee session's capacity one procedure has reserved, and whether it needs more.
type Demand struct {
	// Held is the number of calls for which capacity is reserved, because routers were allowed to send them.
	Held int
	// HasRequests is true if any router has asked to send calls. WantsMore is true if the routers can use more of the
	// callee's capacity than is reserved for them.
	Waits, Wants bool
}

// Demand returns how much of the callee's capacity is reserved for waiting routers, and whether they need more. room is how
// many more calls the procedure's own concurrency limit allows.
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
	return slices.IndexFunc(a.order, func(c contender[P]) bool { return c.procedure == p })
}

// SetRoom sets how many more calls the session's instanceConcurrency allows.
func (a *InstanceArbiter[P]) SetRoom(room int) {
	a.changed = a.changed || room > a.room
	a.room = room
}

// Update records how much of the session's capacity the procedure p has reserved, and whether it needs more. A procedure
// that begins to wait is served after all other waiting procedures.
func (a *InstanceArbiter[P]) Update(p P, d Demand) {
	at := a.find(p)
	switch {
	case at < 0 && d.Waits:
		a.order = append(a.order, contender[P]{procedure: p, Demand: d})
	case at < 0 || a.order[at].Demand == d:
		return
	case d.Waits:
		a.order[at].Demand = d
	default:
		a.order = slices.Delete(a.order, at, at+1)
	}
	a.changed = true
}

// Served records that a call of p was delivered, and moves p behind the other waiting procedures.
func (a *InstanceArbiter[P]) Served(p P) {
	at := a.find(p)
	if at >= 0 {
		served := a.order[at]
		if served.account != nil {
			a.usage.serve(served.account)
		}
		a.order = append(slices.Delete(a.order, at, at+1), served)
		a.changed = true
	}
}

// free returns how many more calls the session accepts, beyond those that routers have already been allowed to send.
func (a *InstanceArbiter[P]) free() int {
	free := a.room
	for _, c := range a.order {
		free -= c.Held
	}
	return free
}

// Room returns how many more calls the procedure p may deliver to the session, including those for which capacity is
// reserved. If p has not asked for more capacity, as for a call that has not waited, it ranks behind all procedures that
// have.
func (a *InstanceArbiter[P]) Room(p P) int {
	held := 0
	competitors := 0
	ahead := 0
	passed := false
	for _, c := range a.order {
		switch {
		case c.procedure == p:
			held = c.Held
			passed = c.Wants
		case c.Wants:
			competitors++
			if !passed {
				ahead++
			}
		}
	}
	// The free capacity is distributed round-robin among the waiting procedures.
	return held + max(0, a.free()-ahead+competitors)/(competitors+1)
}

// Due returns the waiting procedures that may now deliver a further call. It returns nil if nothing has changed since its
// last call.
func (a *InstanceArbiter[P]) Due() (due []P) {
	if !a.changed {
		return nil
	}
	a.changed = false
	free := a.free()
	for _, c := range a.order {
		if c.Wants && len(due) < free {
			due = append(due, c.procedure)
		}
	}
	return due
}
