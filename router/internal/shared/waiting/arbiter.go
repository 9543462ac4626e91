package waiting

import (
	"math"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

const (
	// Unlimited is the room of a callee without a concurrency.
	Unlimited = math.MaxInt32
	// CreditBytes bounds the calls that are sent for one credit. A single call may be larger.
	CreditBytes = 256 << 10
	// Renewal is how often a queue repeats a ticket, which may have been lost with a link.
	Renewal = time.Second

	// ticketLife is how long an arbiter keeps a ticket that is not repeated.
	ticketLife = 3 * Renewal
	// creditLife is how long an arbiter reserves room for a credit.
	creditLife = Renewal
	// spareCalls is added to a credit for calls that arrive while it is in transit. Without them a queue
	// with steady arrivals would never end.
	spareCalls = 8
)

// Ticket describes the calls that a router has for a callee. One without calls withdraws the
// previous one.
type Ticket struct {
	Calls, Bytes int
	// Waited is how long the oldest call has waited. It is no time of day, since clocks may differ.
	Waited time.Duration
	// Reason is why they wait, as far as the router knows.
	Reason Reason
	// Settles returns what is left of the last credit.
	Settles bool
	// Flows is the number of flows that the calls belong to. It is 0 without fairness.
	Flows int
	// Occupancy is what the router assumes. Unless it is 0, the arbiter corrects it.
	Occupancy Occupancy
}

// Credit allows a router to send calls. It is answered with a Ticket that settles it. A credit
// without calls only corrects the reason or the occupancy.
type Credit struct {
	Calls     int
	Reason    Reason
	Occupancy Occupancy
}

// Grant is a credit for a router.
type Grant[R comparable] struct {
	To R
	Credit
}

// Arbiter shares the room of one callee among the routers R whose calls wait for it. It is at the
// callee's router. The zero value has no tickets. It is not safe for concurrent use.
type Arbiter[R comparable] struct {
	// Random returns a number from 0 to n-1. It is used only with fairness, and may be nil.
	Random func(n int) int

	// round is when the last call that got a credit was due; see weights.go.
	round float64
	// claims has at most one claim of each router, sorted by since.
	claims []*claim[R]
	// ledger is nil without queue.share: Time.
	ledger *routerLedger[R]
}

// claim is the latest ticket of a router. Its Calls are reduced by those that arrive for a credit.
type claim[R comparable] struct {
	Ticket
	from    R
	since   time.Time // when its oldest call began to wait
	expires time.Time
	// credited reports that a credit was sent and is not settled. reserved is how many calls of that
	// credit have not arrived. No other call may use their room.
	credited bool
	reserved int
	// due is the round of its next call.
	due float64
	// account is that of its router. ShareTime sets it.
	account *routerAccount[R]
}

// held returns the room that a credited claim keeps from other routers. A router with further calls keeps room for one
// until it has settled the credit. Otherwise it would lose its turn whenever a call ends before the next ticket arrives.
func (c *claim[R]) held() int {
	if c.Calls > 0 {
		return max(c.reserved, 1)
	}
	return c.reserved
}

// Empty reports whether no router waits.
func (a *Arbiter[R]) Empty() bool { return len(a.claims) == 0 }

// Ask stores the ticket of a router in place of its previous one.
func (a *Arbiter[R]) Ask(from R, t Ticket, now time.Time) {
	at := slices.IndexFunc(a.claims, func(c *claim[R]) bool { return c.from == from })
	var previous *claim[R]
	if at >= 0 {
		previous = a.claims[at]
		if previous.credited && !t.Settles && t.Calls > 0 {
			// The router sent this ticket before it received the credit. The ticket that settles the credit follows.
			return
		}
		a.claims = slices.Delete(a.claims, at, at+1)
	}
	if t.Calls <= 0 {
		return
	}
	added := &claim[R]{Ticket: t, from: from, since: now.Add(-t.Waited), expires: now.Add(ticketLife)}
	a.setDue(added, previous)
	at = len(a.claims)
	for at > 0 && a.claims[at-1].since.After(added.since) {
		at--
	}
	if flaw.Is(flaw.UnfairArbiter) {
		at = 0
	}
	a.claims = slices.Insert(a.claims, at, added)
}

// free returns what credits leave of the callee's room.
func (a *Arbiter[R]) free(room int) int {
	bytes := 0
	for _, c := range a.claims {
		if c.credited {
			room -= c.held()
			bytes += c.Bytes
		}
	}
	if bytes >= CreditBytes {
		return 0
	}
	return room
}

// Grant returns the credits to send. room is how many more calls the callee takes. If that is 0,
// why is the reason.
func (a *Arbiter[R]) Grant(room int, why Reason, now time.Time) (grants []Grant[R]) {
	var parts []int
	if a.weighs() {
		parts = a.share(a.free(room), now)
	}
	for i, c := range a.claims {
		if c.credited {
			continue
		}
		var credit Credit
		free := a.free(room)
		if parts != nil {
			free = min(free, parts[i])
		}
		switch {
		case free > 0:
			credit.Calls = min(free, c.demand(now))
			c.credited = true
			c.reserved = credit.Calls
			c.expires = now.Add(creditLife)
			if parts != nil {
				a.charge(c)
			}
			if a.ledger != nil {
				a.chargeTime(c)
			}
		case why != 0 && why != Busy && why != c.Reason: // Busy changes too often to report it
			c.Reason = why
			credit.Reason = why
		}
		occupancy := occupancyOf(room, why, free-credit.Calls)
		if c.Occupancy != 0 && (c.Occupancy != occupancy || credit != Credit{}) {
			c.Occupancy = occupancy
			credit.Occupancy = occupancy
		}
		if credit != (Credit{}) {
			grants = append(grants, Grant[R]{c.from, credit})
		}
	}
	if why == Gone {
		a.claims = nil
	}
	return grants
}

// occupancyOf returns the occupancy for the arguments of Grant. spare is how many more calls a router could have got.
func occupancyOf(room int, why Reason, spare int) Occupancy {
	switch {
	case room == Unlimited || why != 0 && why != Limit:
		return NotLimited
	case spare > 0:
		return Unconfirmed
	}
	return Occupied
}

// Admit returns 0 if a call may pass, else why it has to wait. A call without a credit passes only
// if it overtakes no waiting call and takes no reserved room.
func (a *Arbiter[R]) Admit(from R, credited bool, room int) Reason {
	passes := a.free(room) > 0
	for _, c := range a.claims {
		if c.from == from && credited && c.reserved > 0 {
			c.reserved--
			c.Calls--
			return 0
		}
		passes = passes && c.credited && c.from != from
	}
	switch {
	case passes || a.Empty():
		return 0
	case a.claims[0].Reason == Limit && room != Unlimited: // the reason of a ticket may be its sender's guess
		return Limit
	}
	return Busy
}

// Expire removes the tickets and credits that are too old, and those of routers that are lost. It
// reports whether there were any.
func (a *Arbiter[R]) Expire(now time.Time, lost func(R) bool) bool {
	before := len(a.claims)
	a.claims = slices.DeleteFunc(a.claims, func(c *claim[R]) bool { return now.After(c.expires) || lost(c.from) })
	return len(a.claims) < before
}
