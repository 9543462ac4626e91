package waiting

import (
	"math"
	"slices"
	"time"
)

const (
	// Unlimited is the number of further calls that a callee without a concurrency limit accepts.
	Unlimited = math.MaxInt32
	// CreditBytes limits the total size of the calls that a router sends for one Credit (permission to send waiting calls).
	// A single call may be larger.
	CreditBytes = 256 << 10
	// RenewalInterval is the interval at which a queue repeats its request to send waiting calls (CreditRequest), because requests
	// are lost when a link breaks.
	RenewalInterval = time.Second

	// requestTTL is how long a callee's router keeps a request to send waiting calls, unless the request is repeated.
	requestTTL = 3 * RenewalInterval
	// creditTTL is how long a callee's capacity stays reserved for a router that was allowed to send calls, but has not
	// reported that it is done.
	creditTTL = RenewalInterval
	// extraCreditCalls is how many calls a router is allowed to send beyond the number it asked for, to cover calls that arrive
	// meanwhile. Without it, a queue with steady arrivals would never become empty.
	extraCreditCalls = 8
)

// CreditRequest asks a callee's router for permission to send the calls that wait at the requesting router. A request with
// no calls withdraws the previous request.
type CreditRequest struct {
	Calls, Bytes int
	// Waited is how long the oldest call has waited. It is not a timestamp, because the routers' clocks may differ.
	Waited time.Duration
	// Reason is why the calls wait, as far as the requesting router knows.
	Reason Reason
	// ReleasesCredit is true if the requesting router is done with its last permission to send calls, so that the capacity still
	// reserved for it can be released.
	ReleasesCredit bool
	// Flows is the number of groups of callers, such as tenants, that have waiting calls. It is 0 without queue.fairness.
	Flows int
	// Occupancy is the requesting router's assumption about whether the callee is at its concurrency limit. The callee's
	// router corrects a wrong value. 0 asks for no correction.
	Occupancy Occupancy
}

// Credit is the answer of a callee's router to a request to send waiting calls. It allows the requesting router to send a
// number of calls, after which that router reports back with a new request. If Calls is 0, it only corrects the requester's
// assumptions about why the callee accepts no calls.
type Credit struct {
	Calls     int
	Reason    Reason
	Occupancy Occupancy
}

// Grant pairs the answer to a request to send waiting calls with the router that must receive it.
type Grant[R comparable] struct {
	To R
	Credit
}

// Arbiter divides the free capacity of one callee among the routers R whose calls wait for it. It runs at the callee's
// router. The zero value is ready to use. It is not safe for concurrent use.
type Arbiter[R comparable] struct {
	// Random returns a number from 0 to n-1. It is used only with fairness, and may be nil.
	Random func(n int) int

	// virtualTime is the clock of the stride scheduling (a weighted round-robin) that shares the callee among routers. It is
	// the latest virtual time for which a permitted call was scheduled. See weights.go.
	virtualTime float64
	// requests holds each router's latest request to send waiting calls. The router with the oldest call is first.
	requests []*routerRequest[R]
	// usage records how long each router's calls have occupied the callee. It is nil unless queue.share is Time.
	usage *routerUsageTable[R]
}

// routerRequest is one router's latest request to send waiting calls, as stored at the callee's router. Calls is decremented as the
// permitted calls arrive.
type routerRequest[R comparable] struct {
	CreditRequest
	from    R
	since   time.Time // when the router's oldest call began to wait
	expires time.Time
	// credited is true if the router was allowed to send calls, and has not yet reported that it is done. reserved is the
	// number of those calls that have not arrived. No other call may use the capacity reserved for them.
	credited bool
	reserved int
	// due is the virtual time at which stride scheduling serves the router's next call. The router with the lowest value
	// goes first.
	due float64
	// usage records how long the router's calls have occupied the callee. ShareByTime sets it.
	usage *routerUsage[R]
}

// reservedCapacity returns for how many calls the callee's capacity is reserved for a router that was allowed to send. While
// the router has more waiting calls, that is at least 1. Otherwise the router would lose its turn whenever the callee
// finishes a call before the router's next request arrives.
func (r *routerRequest[R]) reservedCapacity() int {
	if r.Calls > 0 {
		return max(r.reserved, 1)
	}
	return r.reserved
}

// Empty reports whether no router is asking to send calls to the callee.
func (a *Arbiter[R]) Empty() bool { return len(a.requests) == 0 }

// SetRequest stores t, a router's request to send waiting calls, in place of that router's previous request.
func (a *Arbiter[R]) SetRequest(from R, t CreditRequest, now time.Time) {
	at := slices.IndexFunc(a.requests, func(c *routerRequest[R]) bool { return c.from == from })
	var previous *routerRequest[R]
	if at >= 0 {
		previous = a.requests[at]
		if previous.credited && !t.ReleasesCredit && t.Calls > 0 {
			// The router sent this request before it received our permission to send. It will ask again after using that
			// permission.
			return
		}
		a.requests = slices.Delete(a.requests, at, at+1)
	}
	if t.Calls <= 0 {
		return
	}
	added := &routerRequest[R]{CreditRequest: t, from: from, since: now.Add(-t.Waited), expires: now.Add(requestTTL)}
	a.setDue(added, previous)
	at = len(a.requests)
	for at > 0 && a.requests[at-1].since.After(added.since) {
		at--
	}
	a.requests = slices.Insert(a.requests, at, added)
}

// unreserved returns the callee's free capacity (room) minus the part reserved for routers that were allowed to send calls.
// It returns 0 if the calls waiting at those routers total CreditBytes or more.
func (a *Arbiter[R]) unreserved(room int) int {
	bytes := 0
	for _, c := range a.requests {
		if c.credited {
			room -= c.reservedCapacity()
			bytes += c.Bytes
		}
	}
	if bytes >= CreditBytes {
		return 0
	}
	return room
}

// Grant divides the callee's free capacity among the waiting routers, and returns how many calls each may send. room is how
// many more calls the callee accepts. If room is 0, why is the reason.
func (a *Arbiter[R]) Grant(room int, why Reason, now time.Time) (grants []Grant[R]) {
	var parts []int
	if a.sharesByFlows() {
		parts = a.divideCapacity(a.unreserved(room), now)
	}
	for i, c := range a.requests {
		if c.credited {
			continue
		}
		var credit Credit
		free := a.unreserved(room)
		if parts != nil {
			free = min(free, parts[i])
		}
		switch {
		case free > 0:
			credit.Calls = min(free, c.demand(now))
			c.credited = true
			c.reserved = credit.Calls
			c.expires = now.Add(creditTTL)
			if parts != nil {
				a.advanceDue(c)
			}
			if a.usage != nil {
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
		a.requests = nil
	}
	return grants
}

// occupancyOf returns what to tell a waiting router about whether the callee is at its concurrency limit. room is how many
// more calls the callee accepts, and why is the reason if room is 0. spare is how many more calls the router could have been
// allowed to send.
func occupancyOf(room int, why Reason, spare int) Occupancy {
	switch {
	case room == Unlimited || why != 0 && why != Limit:
		return NotLimited
	case spare > 0:
		return Unconfirmed
	}
	return Occupied
}

// Admit returns 0 if a call from the given router may be delivered to the callee, and otherwise why it has to wait. credited
// is true if capacity was reserved for the call. Any other call is admitted only if it overtakes no waiting call and uses no
// reserved capacity.
func (a *Arbiter[R]) Admit(from R, credited bool, room int) Reason {
	passes := a.unreserved(room) > 0
	for _, c := range a.requests {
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
	case a.requests[0].Reason == Limit && room != Unlimited: // the requesting router may only have guessed Limit
		return Limit
	}
	return Busy
}

// Expire forgets the routers waiting for this callee that are lost, or have not repeated their request to send calls in
// time. That frees the capacity reserved for them. It reports whether it removed any router.
func (a *Arbiter[R]) Expire(now time.Time, lost func(R) bool) bool {
	before := len(a.requests)
	a.requests = slices.DeleteFunc(a.requests, func(c *routerRequest[R]) bool { return now.After(c.expires) || lost(c.from) })
	return len(a.requests) < before
}
