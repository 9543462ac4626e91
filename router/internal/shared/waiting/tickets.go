package waiting

import (
	"iter"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// ticket is the state of a queue for a callee that had no room. While it exists, calls are sent to the
// callee only for a credit.
type ticket struct {
	// callee is an entry of Queue.callees.
	callee *registry.Entry
	// index is the position in ticketSet.tickets, or -1 after the ticket has ended.
	index  int
	reason Reason
	// occupancy is what the arbiter has last reported, or what follows from reason. Queue.updateTicket sets both.
	occupancy Occupancy
	// backlog reports that the callee is paused, and that the calls waited for its concurrency before the pause. They are
	// in no chain, so their lanes can move to the next callee as a whole; see follow.go.
	backlog bool
	// lanes has the calls in ForRoom that wait for this callee and no other.
	lanes laneSet
	// sent is when the ticket was last sent to the arbiter. It is zero before that.
	sent time.Time
	// granted is how many calls may be sent for the last credit.
	granted int
	// since is when the oldest call began to wait, as of the last ticket that settled a credit or was the first.
	since time.Time
	// declined reports that the last credit was returned unused; see Queue.isOutdated.
	declined bool
	// due reports that the ticket is in ticketSet.due.
	due bool
}

// ticketSet has the tickets of a queue.
type ticketSet struct {
	// tickets and byStamp have the same tickets. The order of tickets keeps simulations reproducible.
	tickets []*ticket
	byStamp map[uint64]*ticket
	// limited is the number of tickets with reason Limit.
	limited int
	// due has the tickets that the next step must handle: new ones, those that have received a credit, and those whose
	// request must be repeated. So for each call that waits for a credit, a request is either sent or pending here.
	due []*ticket
	// renewAt is when the tickets are next checked for those that must be repeated.
	renewAt time.Time
	// paused has the tickets with reason Paused whose callees are connected here.
	paused []*ticket
	// covered is the last class for which every eligible callee got a ticket, so that cover need not visit the callees
	// again. It becomes nil when a ticket ends or the callees change.
	covered *Class
}

// Blocked returns why the queue waits for a callee, or 0 if calls may be sent to it without a credit.
func (q *Queue) Blocked(stamp uint64) Reason {
	t := q.byStamp[stamp]
	if t != nil {
		return t.reason
	}
	return 0
}

// BlockedOf yields the stamp and the reason of each callee of a list that is Blocked. It may yield others too.
func (q *Queue) BlockedOf(list *registry.CalleeList) iter.Seq2[uint64, Reason] {
	return func(yield func(uint64, Reason) bool) {
		if len(list.Entries) < len(q.tickets) {
			for i := range list.Entries {
				t := q.byStamp[list.Entries[i].Stamp]
				if t != nil && !yield(t.callee.Stamp, t.reason) {
					return
				}
			}
			return
		}
		for _, t := range q.tickets {
			if !yield(t.callee.Stamp, t.reason) {
				return
			}
		}
	}
}

// HasBlocked reports whether any callee is Blocked.
func (q *Queue) HasBlocked() bool { return len(q.tickets) > 0 }

// OnlyLimited reports whether every callee that is Blocked is at its concurrency.
func (q *Queue) OnlyLimited() bool { return q.limited == len(q.tickets) }

// Saturated reports whether calls of the same class wait for any of their callees. All of these are Blocked then.
func (q *Queue) Saturated(c *Call) bool {
	return len(q.shared) > 0 && q.shared.find(c.class(q.callees)) != nil
}

// Credit applies the answer of a callee's arbiter. It reports false if no call waits for that callee. The
// ticket must then be withdrawn, so that the room is not reserved in vain.
func (m *Machine) Credit(key registry.ProcedureKey, stamp uint64, credit Credit) bool {
	q := m.queues[key]
	if q == nil || q.byStamp[stamp] == nil {
		return false
	}
	q.applyCredit(q.byStamp[stamp], credit)
	return true
}

func (q *Queue) applyCredit(t *ticket, credit Credit) {
	switch {
	case credit.Calls > 0:
		t.granted = credit.Calls
		q.schedule(t)
	case credit.Reason == Gone && q.followsNewerList(t):
		q.touch()
	case credit.Reason != 0:
		q.setReason(t, credit.Reason)
	}
	if credit.Occupancy != 0 && credit.Occupancy != t.occupancy {
		q.updateTicket(t, t.reason, credit.Occupancy)
		q.touch()
	}
}

// schedule makes the next step use a ticket.
func (q *Queue) schedule(t *ticket) {
	if !t.due {
		t.due = true
		q.due = append(q.due, t)
	}
	q.touch()
}

// takeTicket returns the ticket for a callee, and adds one if there is none.
func (q *Queue) takeTicket(callee *registry.Entry, why Reason) *ticket {
	t := q.byStamp[callee.Stamp]
	if t != nil {
		return t
	}
	if q.byStamp == nil {
		q.byStamp = map[uint64]*ticket{}
	}
	t = &ticket{callee: callee, index: len(q.tickets)}
	q.tickets = append(q.tickets, t)
	q.byStamp[callee.Stamp] = t
	q.unrecalled = true
	q.noteReason(t, why)
	q.schedule(t)
	return t
}

// takeTickets takes a ticket for each callee that may take a call. It reports false if there is none.
func (q *Queue) takeTickets(c *Call, why Reason) bool {
	return q.cover(c, c.class(q.callees), why)
}

// cover is takeTickets for the class of a call.
func (q *Queue) cover(c *Call, class Class, why Reason) bool {
	if q.covered != nil && *q.covered == class {
		return true
	}
	found := false
	entries := q.callees.Group(class.Group).Entries
	for i := range entries {
		callee := q.callees.FindAt(entries[i].Member, entries[i].Stamp)
		if c.Request.MayTake(q.callees, class, callee) && q.takeTicket(callee, why).reason != Gone {
			found = true
		}
	}
	if found {
		q.covered = new(class)
	}
	return found
}

// mayTake reports whether the callee of a ticket may get a call for which the choice is open.
func (q *Queue) mayTake(c *Call, t *ticket) bool {
	return c.Request.MayTake(q.callees, c.class(q.callees), t.callee)
}

// dropTicket ends a ticket. Calls that waited for its callee alone are routed again.
func (q *Queue) dropTicket(t *ticket) {
	q.rerouteSet(&t.lanes)
	last := len(q.tickets) - 1
	q.tickets[t.index] = q.tickets[last]
	q.tickets[t.index].index = t.index
	q.tickets[last] = nil
	q.tickets = q.tickets[:last]
	delete(q.byStamp, t.callee.Stamp)
	t.index = -1
	q.updateTicket(t, t.reason, NotLimited)
	q.covered = nil
	if t.reason == Limit {
		q.limited--
	}
	q.notePause(t)
}

// refreshTickets points the tickets to the entries of a new list, and ends those of callees that are gone.
func (q *Queue) refreshTickets() {
	q.covered = nil
	for i := len(q.tickets) - 1; i >= 0; i-- {
		t := q.tickets[i]
		callee := q.callees.FindAt(t.callee.Member, t.callee.Stamp)
		if callee == nil || !callee.Member.Up.Load() || t.reason == Gone {
			q.dropTicket(t)
		} else {
			t.callee = callee
		}
	}
}

// setReason changes why calls wait for a callee, which determines whether they may go to another.
func (q *Queue) setReason(t *ticket, why Reason) {
	if t.reason == why {
		return
	}
	stays := q.followsActive(t) && (why == Limit || why == Paused && !q.mayPassPause(t.callee))
	q.noteReason(t, why)
	t.backlog = stays && why == Paused
	if !stays {
		q.rerouteSet(&t.lanes)
	}
	q.rerouteSet(&q.behind)
	if why == Paused && q.m.router.Calling(t.callee) || len(q.callees.Entries) == 1 {
		q.rerouteSet(&q.shared) // for passPause, or for their chains
	}
	if why == Gone {
		q.covered = nil
		q.revalidate()
	}
	q.touch()
}

// noteReason sets the reason of a ticket, and keeps what the ticketSet derives from it current.
func (q *Queue) noteReason(t *ticket, why Reason) {
	if t.reason == Limit {
		q.limited--
	}
	if why == Limit {
		q.limited++
	}
	q.updateTicket(t, why, t.occupancyAfter(why))
	q.notePause(t)
}

// firstFor returns the first call that waits for a callee's room, or nil, and the ticket for all.
//
// Without fairness, the call is the first by compare, and the age in the ticket is that of the oldest call. If the two differ
// for long, other routers starve. That age is all that an arbiter sorts by, so a constant offset on it orders calls across
// routers. It must be constant for one call, because isOutdated recognizes the call by it. A call that joins a ticket
// does not send it again: the arbiter learns of it with the next credit or renewal.
func (q *Queue) firstFor(t *ticket) (*Call, Ticket) {
	var first *Call
	ask := Ticket{Reason: t.reason}
	for l := range q.lanesFor(t) {
		ask.Calls += len(l.calls)
		ask.Bytes += l.bytes
		// Waited is the maximum over all lanes, because the call that sorts first may be a redelivery with a short wait.
		ask.Waited = max(ask.Waited, q.m.now.Sub(l.first().Since))
		if first == nil || compare(l.first(), first) < 0 {
			first = l.first()
		}
	}
	if first == nil {
		return nil, Ticket{}
	}
	if q.isFair() {
		next, flows := q.nextTurn(t)
		ask.Flows = flows
		if !first.Redelivery { // that has had its turn
			first = next
		}
	}
	return first, ask
}

// lanesFor yields the lanes whose calls wait for the room of a ticket's callee.
func (q *Queue) lanesFor(t *ticket) iter.Seq[*lane] {
	return func(yield func(*lane) bool) {
		for _, l := range t.lanes {
			if !yield(l) {
				return
			}
		}
		for _, l := range q.shared {
			if l.first().Request.MayTake(q.callees, l.class, t.callee) && !yield(l) {
				return
			}
		}
	}
}

// useTickets spends the credits, and sends the tickets that are due. It reports false if the step is used
// up first. It stops when calls were rerouted, since they may be the earlier ones.
func (q *Queue) useTickets() bool {
	q.scheduleRenewals()
	for len(q.due) > 0 && !q.rerouted {
		if q.m.work <= 0 {
			return false
		}
		q.m.work--
		t := q.due[0]
		q.due[0] = nil
		q.due = q.due[1:]
		t.due = false
		if t.index >= 0 {
			q.useTicket(t)
		}
	}
	return true
}

// scheduleRenewals schedules the tickets that must be repeated.
func (q *Queue) scheduleRenewals() {
	now := q.m.now
	if now.Before(q.renewAt) || flaw.Is(flaw.NoRenewal) {
		return
	}
	q.renewAt = now.Add(PollInterval)
	for _, t := range q.tickets {
		if now.Sub(t.sent) >= Renewal {
			q.schedule(t)
		}
	}
}

func (q *Queue) useTicket(t *ticket) {
	fresh := t.sent.IsZero()
	settles := fresh || t.granted > 0
	t.sent = q.m.now
	if t.reason == Gone {
		t.granted = 0
		if !fresh && !settles { // the callee is still listed, so it is tried again
			q.dropTicket(t)
			q.revalidate()
		}
		return
	}
	if t.granted > 0 {
		// Only one credit in a row is returned. Otherwise calls that time out one after the other could keep the callee idle.
		t.declined = !t.declined && q.isOutdated(t)
	}
	if t.declined {
		t.granted = 0
	}
	q.spend(t)
	_, ask := q.firstFor(t)
	if fresh && ask.Calls == 0 {
		// No call waits for this callee, but it was full. Asking for one call keeps the ticket, so new calls skip the
		// callee until its arbiter reports room.
		ask = Ticket{Calls: 1, Reason: t.reason}
	}
	ask.Settles = settles
	if q.HasPolicy() {
		ask.Occupancy = t.occupancy
	}
	if settles {
		t.since = q.m.now.Add(-ask.Waited)
	}
	q.applyCredit(t, q.m.router.Ask(q.ID, t.callee.Member, t.callee.Stamp, ask))
	if ask.Calls == 0 && t.reason != Gone {
		q.dropTicket(t)
	}
}

// isOutdated reports whether a credit was granted for a call that has ended in the queue, and would go to a much newer
// one. Other routers may have older calls, so the arbiter has to decide again.
func (q *Queue) isOutdated(t *ticket) bool {
	if q.isFair() {
		return false // the credit was granted for the flows, whatever their age
	}
	if len(q.shared) > 0 && len(q.tickets) > 1 {
		return false // the first call is expected to have gone to another callee
	}
	first, ask := q.firstFor(t)
	return first != nil && q.m.now.Add(-ask.Waited).Sub(t.since) > PollInterval
}

// spend sends calls for the credit of a ticket. What the step leaves unused is settled, and granted anew.
func (q *Queue) spend(t *ticket) {
	left := t.granted
	t.granted = 0
	for bytes := 0; left > 0 && (bytes == 0 || q.m.work > 0); q.m.work-- {
		c, _ := q.firstFor(t)
		if c == nil || bytes > 0 && bytes+c.Size > CreditBytes {
			return
		}
		// The chain matters only if this is the call's only callee. A call that may go to several must not move to
		// Behind, where later calls of its own queue would overtake it.
		// In a shared lane, a call with a key has that choice too.
		keepsToKey := c.Request.Keyed(q.callees) && c.lane.set != &q.shared
		hasChoice := q.callees.Open() && len(q.callees.Entries) > 1 && !keepsToKey
		if !hasChoice && q.staysBehind(c, t.callee) {
			continue
		}
		switch c.Request.Send(t.callee).Reason {
		case 0, NoMemory:
			left--
			bytes += c.Size
			q.endTurn(c, t)
			q.m.Remove(c)
		case Gone:
			q.setReason(t, Gone)
			return
		default:
			return
		}
	}
}

// notePause keeps ticketSet.paused current after a ticket has begun, changed or ended.
func (q *Queue) notePause(t *ticket) {
	if t.callee.Handle == nil {
		return
	}
	q.paused = slices.DeleteFunc(q.paused, func(other *ticket) bool { return other == t })
	if t.reason == Paused && t.index >= 0 {
		q.paused = append(q.paused, t)
	}
}
