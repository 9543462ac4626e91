package waiting

import "slices"

// InstanceArbiter divides instanceConcurrency, the limit on all open calls of one callee session, among the session's
// procedures P. The Arbiter of each procedure then divides that procedure's share among the routers. Procedures with waiting
// calls are served in round-robin order: a procedure moves to the end when one of its calls is delivered.
//
// The zero value has no procedures. It is not safe for concurrent use.
type InstanceArbiter[P comparable] struct {
	// order lists the procedures with waiting calls, starting with the next to be served. No entry has the zero Demand.
	order []waitingProcedure[P]
	// capacity is how many more calls the callee's session accepts: instanceConcurrency minus its open calls, as of the last
	// SetCapacity.
	capacity int
	// changed is true if a procedure's share of the session's free capacity may have grown since the last call of TakeReady.
	changed bool
	// usage records how long each procedure's calls have occupied the session. It is nil unless queue.share is Time.
	usage *procedureUsageTable
}

type waitingProcedure[P comparable] struct {
	procedure P
	Demand
	// usage records how long the procedure's calls have occupied the callee's session. It is nil unless queue.share is
	// Time.
	usage *usageRecord
}

// Demand says how much of a callee session's capacity one procedure has reserved, and whether it needs more.
type Demand struct {
	// Reserved is the number of calls for which capacity is reserved, because routers were allowed to send them.
	Reserved int
	// HasRequests is true if any router has asked to send calls. WantsMore is true if the routers can use more of the
	// callee's capacity than is reserved for them.
	HasRequests, WantsMore bool
}

// Demand returns how much of the callee's capacity is reserved for waiting routers, and whether they need more. room is how
// many more calls the procedure's own concurrency limit allows.
func (a *Arbiter[R]) Demand(room int) Demand {
	d := Demand{HasRequests: !a.Empty()}
	calls := 0
	for _, c := range a.requests {
		calls += max(c.Calls, c.reserved)
		if c.credited {
			d.Reserved += c.reservedCapacity()
		}
	}
	d.WantsMore = min(calls, room) > d.Reserved
	return d
}

func (a *InstanceArbiter[P]) find(p P) int {
	return slices.IndexFunc(a.order, func(c waitingProcedure[P]) bool { return c.procedure == p })
}

// SetCapacity sets how many more calls the session's instanceConcurrency allows.
func (a *InstanceArbiter[P]) SetCapacity(room int) {
	a.changed = a.changed || room > a.capacity
	a.capacity = room
}

// Update records how much of the session's capacity the procedure p has reserved, and whether it needs more. A procedure
// that begins to wait is served after all other waiting procedures.
func (a *InstanceArbiter[P]) Update(p P, d Demand) {
	at := a.find(p)
	switch {
	case at < 0 && d.HasRequests:
		a.order = append(a.order, waitingProcedure[P]{procedure: p, Demand: d})
	case at < 0 || a.order[at].Demand == d:
		return
	case d.HasRequests:
		a.order[at].Demand = d
	default:
		a.order = slices.Delete(a.order, at, at+1)
	}
	a.changed = true
}

// RecordDelivery records that a call of p was delivered, and moves p behind the other waiting procedures.
func (a *InstanceArbiter[P]) RecordDelivery(p P) {
	at := a.find(p)
	if at >= 0 {
		served := a.order[at]
		if served.usage != nil {
			a.usage.recordServed(served.usage)
		}
		a.order = append(slices.Delete(a.order, at, at+1), served)
		a.changed = true
	}
}

// unreserved returns how many more calls the session accepts, beyond those that routers have already been allowed to send.
func (a *InstanceArbiter[P]) unreserved() int {
	free := a.capacity
	for _, c := range a.order {
		free -= c.Reserved
	}
	return free
}

// CapacityFor returns how many more calls the procedure p may deliver to the session, including those for which capacity is
// reserved. If p has not asked for more capacity, as for a call that has not waited, it ranks behind all procedures that
// have.
func (a *InstanceArbiter[P]) CapacityFor(p P) int {
	held := 0
	competitors := 0
	ahead := 0
	passed := false
	for _, c := range a.order {
		switch {
		case c.procedure == p:
			held = c.Reserved
			passed = c.WantsMore
		case c.WantsMore:
			competitors++
			if !passed {
				ahead++
			}
		}
	}
	// The free capacity is distributed round-robin among the waiting procedures.
	return held + max(0, a.unreserved()-ahead+competitors)/(competitors+1)
}

// TakeReady returns the waiting procedures that may now deliver a further call. It returns nil if nothing has changed since its
// last call.
func (a *InstanceArbiter[P]) TakeReady() (due []P) {
	if !a.changed {
		return nil
	}
	a.changed = false
	free := a.unreserved()
	for _, c := range a.order {
		if c.WantsMore && len(due) < free {
			due = append(due, c.procedure)
		}
	}
	return due
}
