package waiting

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// This file applies ledger.go to the routers of an Arbiter. Each router has as many shares as it has flows, and divides its
// time among them itself. A place counts from its credit on.

// routerLedger has an account for each router that has a claim, holds places or has a debt.
type routerLedger[R comparable] struct {
	ledger
	accounts []*routerAccount[R]
}

type routerAccount[R comparable] struct {
	account
	from R
	// phase is the random part of one call by which a router that has begun to wait is set back; weights.go has the
	// reason. It is 0 once a call has ended whose duration gave it a scale.
	phase float64
}

// CountCalls makes the arbiter divide calls, as the zero value does.
func (a *Arbiter[R]) CountCalls() { a.ledger = nil }

// ShareTime makes the arbiter divide time, and charges the routers until now. It must be called after each ticket and
// after the end of each call, before Grant.
func (a *Arbiter[R]) ShareTime(usageOf func(R) contract.Usage, now time.Time) {
	if a.ledger == nil {
		a.ledger = &routerLedger[R]{}
	}
	l := a.ledger
	for _, c := range a.claims {
		c.account = l.accountOf(c.from)
		if !c.account.waits && a.Random != nil {
			c.account.phase = float64(a.Random(phases)) / phases
		}
	}
	for _, router := range l.accounts {
		usage := usageOf(router.from)
		next := stake{places: usage.Open, weight: router.weight}
		at := slices.IndexFunc(a.claims, func(c *claim[R]) bool { return c.account == router })
		if at >= 0 {
			next = stake{places: usage.Open + a.claims[at].reserved, weight: max(1, a.claims[at].Flows), waits: true}
		}
		l.update(&router.account, next, now)
		if router.waits && router.phase > 0 && usage.Last > 0 {
			router.used = max(router.used, l.entry+router.phase*usage.Last.Seconds()/float64(router.weight))
			router.phase = 0
		}
	}
	l.accounts = slices.DeleteFunc(l.accounts, func(router *routerAccount[R]) bool {
		return l.weight == 0 || l.isSettled(&router.account)
	})
}

// Charges reports whether a router waits or holds places, as of the last ShareTime. Debts end with the arbiter, so it
// should be kept while this is true.
func (a *Arbiter[R]) Charges() bool { return a.ledger != nil && a.ledger.weight > 0 }

func (l *routerLedger[R]) accountOf(from R) *routerAccount[R] {
	for _, router := range l.accounts {
		if router.from == from {
			return router
		}
	}
	added := &routerAccount[R]{from: from}
	l.accounts = append(l.accounts, added)
	return added
}

// precedesByTime reports whether claim i gets the next of some free places before claim j. parts has those that each
// claim has got already.
//
// With weights, the first rule of ledger.go compares the places of a router with its quota, which is its share of all places.
// Time decides among the routers that lack only a fraction of a place.
func (a *Arbiter[R]) precedesByTime(i, j, free int, parts []int) bool {
	places := free
	weight := 0
	for _, c := range a.claims {
		places += c.account.places
		weight += c.account.weight
	}
	rank := func(at int) (class int, level float64) {
		router := a.claims[at].account
		held := router.places + parts[at]
		quota := float64(places) * float64(router.weight) / float64(weight)
		switch {
		case float64(held+1) <= quota:
			return 0, float64(held) / quota
		case float64(held) < quota:
			return 1, router.used
		}
		return 2, float64(held) / quota
	}
	classI, levelI := rank(i)
	classJ, levelJ := rank(j)
	return cmp.Or(cmp.Compare(classI, classJ), cmp.Compare(levelI, levelJ)) < 0
}

// chargeTime adds the places that a new credit reserves to the account of the claim's router. So the router pays for them
// from now on, although its calls have yet to arrive.
func (a *Arbiter[R]) chargeTime(c *claim[R]) {
	c.account.places += c.reserved
	a.ledger.serve(&c.account.account)
}
