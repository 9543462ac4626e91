package waiting

import (
	"math"
	"slices"
	"time"
)

const (
	// Unlimited is the room of a callee without a concurrency.
	Unlimited = math.MaxInt32
	// CreditBytes bounds the calls that are sent for one credit. A single call may be larger.
	CreditBytes = 256 << 10
	// Renewal is how often a line repeats a ticket, which may have been lost with a link.
	Renewal = time.Second

	// ticketLife is how long a gate keeps a ticket that is not repeated.
	ticketLife = 3 * Renewal
	// creditLife is how long a gate reserves room for a credit.
	creditLife = Renewal
	// spareCalls is added to a credit for calls that arrive while it is in transit. Without them a line
	// with steady arrivals would never end.
	spareCalls = 8
)

// Ticket describes the calls that a replica has for a callee. One without calls withdraws the
// previous one.
type Ticket struct {
	Calls, Bytes int
	// Waited is how long the first call has waited. It is no time of day, since clocks may differ.
	Waited time.Duration
	// Reason is why they wait, as far as the replica knows.
	Reason Reason
	// Settles returns what is left of the last credit.
	Settles bool
}

// Credit allows a replica to send calls. It is answered with a Ticket that settles it. A credit
// without calls only corrects the reason.
type Credit[R comparable] struct {
	To     R
	Calls  int
	Reason Reason
}

// Gate shares the room of one callee among the replicas R whose calls wait for it. The zero value
// has no tickets. It is not safe for concurrent use.
type Gate[R comparable] struct {
	tickets []*ticket[R] // the oldest call first
}

type ticket[R comparable] struct {
	Ticket
	from     R
	since    time.Time
	expires  time.Time
	credited bool
	left     int // calls of the credit that have not arrived
}

// Empty reports whether no replica waits.
func (g *Gate[R]) Empty() bool { return len(g.tickets) == 0 }

// Ask stores the ticket of a replica in place of its previous one.
func (g *Gate[R]) Ask(from R, t Ticket, now time.Time) {
	if at := slices.IndexFunc(g.tickets, func(t *ticket[R]) bool { return t.from == from }); at >= 0 {
		if g.tickets[at].credited && !t.Settles && t.Calls > 0 {
			return // it has crossed the credit
		}
		g.tickets = slices.Delete(g.tickets, at, at+1)
	}
	if t.Calls <= 0 {
		return
	}
	added := &ticket[R]{Ticket: t, from: from, since: now.Add(-t.Waited), expires: now.Add(ticketLife)}
	at := len(g.tickets)
	for at > 0 && g.tickets[at-1].since.After(added.since) {
		at--
	}
	g.tickets = slices.Insert(g.tickets, at, added)
}

// free returns what credits leave of the callee's room.
func (g *Gate[R]) free(room int) int {
	bytes := 0
	for _, t := range g.tickets {
		if t.credited {
			room, bytes = room-t.left, bytes+t.Bytes
		}
	}
	if bytes >= CreditBytes {
		return 0
	}
	return room
}

// Grant returns the credits to send. room is how many more calls the callee takes. If that is 0,
// why is the reason.
func (g *Gate[R]) Grant(room int, why Reason, now time.Time) (credits []Credit[R]) {
	for _, t := range g.tickets {
		switch free := g.free(room); {
		case t.credited:
		case free > 0:
			t.credited, t.left, t.expires = true, min(free, 2*t.Calls+spareCalls), now.Add(creditLife)
			credits = append(credits, Credit[R]{To: t.from, Calls: t.left})
		case why != 0 && why != Busy && why != t.Reason: // Busy changes too often to report it
			t.Reason = why
			credits = append(credits, Credit[R]{To: t.from, Reason: why})
		}
	}
	if why == Gone {
		g.tickets = nil
	}
	return credits
}

// Admit returns 0 if a call may pass, else why it has to wait. A call without a credit passes only
// if it overtakes no waiting call and takes no reserved room.
func (g *Gate[R]) Admit(from R, credited bool, room int) Reason {
	passes := g.free(room) > 0
	for _, t := range g.tickets {
		if t.from == from && credited && t.left > 0 {
			t.left--
			return 0
		}
		passes = passes && t.credited && t.from != from
	}
	switch {
	case passes || g.Empty():
		return 0
	case g.tickets[0].Reason == Limit && room != Unlimited: // a ticket may only assume its reason
		return Limit
	}
	return Busy
}

// Expire removes the tickets and credits that are too old, and those of replicas that are lost.
func (g *Gate[R]) Expire(now time.Time, lost func(R) bool) {
	g.tickets = slices.DeleteFunc(g.tickets, func(t *ticket[R]) bool { return now.After(t.expires) || lost(t.from) })
}
