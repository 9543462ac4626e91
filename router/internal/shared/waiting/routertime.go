package waiting

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// This file implements queue.share: Time (see usage.go) for the routers of an Arbiter. Each router gets one share per flow,
// and divides its time among its flows itself. A router is charged for a place from the moment the credit is granted.

// routerUsageTable holds an account for each router that waits for a callee, has calls running there, or has used more than
// its share of the callee's time.
type routerUsageTable[R comparable] struct {
	usageTable
	accounts []*routerAccount[R]
}

type routerAccount[R comparable] struct {
	account
	from R
	// phase is a random fraction of one call's duration, which is added to the used time of a router that begins to wait;
	// weights.go explains why. It is applied, and reset to 0, once the duration of a call is known.
	phase float64
}

// CountCalls turns off sharing by time, so that the arbiter shares the callee by number of calls. That is the default.
func (a *Arbiter[R]) CountCalls() { a.usage = nil }

// ShareTime turns on sharing by time, and charges the routers for their usage until now. It must be called after each credit
// request and after the end of each call, before Grant.
func (a *Arbiter[R]) ShareTime(usageOf func(R) contract.Usage, now time.Time) {
	if a.usage == nil {
		a.usage = &routerUsageTable[R]{}
	}
	l := a.usage
	for _, c := range a.claims {
		c.account = l.accountOf(c.from)
		if !c.account.waits && a.Random != nil {
			c.account.phase = float64(a.Random(phases)) / phases
		}
	}
	for _, router := range l.accounts {
		usage := usageOf(router.from)
		next := currentUsage{places: usage.Open, weight: router.weight}
		at := slices.IndexFunc(a.claims, func(c *claim[R]) bool { return c.account == router })
		if at >= 0 {
			next = currentUsage{places: usage.Open + a.claims[at].reserved, weight: max(1, a.claims[at].Flows), waits: true}
		}
		l.update(&router.account, next, now)
		if router.waits && router.phase > 0 && usage.Last > 0 {
			router.used = max(router.used, l.startLevel+router.phase*usage.Last.Seconds()/float64(router.weight))
			router.phase = 0
		}
	}
	l.accounts = slices.DeleteFunc(l.accounts, func(router *routerAccount[R]) bool {
		return l.weight == 0 || l.isSettled(&router.account)
	})
}

// Charges reports whether any router had waiting or running calls at the last ShareTime. The arbiter should be kept while
// this is true, because discarding it loses the record of each router's usage.
func (a *Arbiter[R]) Charges() bool { return a.usage != nil && a.usage.weight > 0 }

func (l *routerUsageTable[R]) accountOf(from R) *routerAccount[R] {
	for _, router := range l.accounts {
		if router.from == from {
			return router
		}
	}
	added := &routerAccount[R]{from: from}
	l.accounts = append(l.accounts, added)
	return added
}

// precedesByTime reports whether a.claims[i] gets the callee's next free place before a.claims[j]. free is the number of
// places to distribute, and parts holds how many of them each claim has received already.
//
// Routers have different weights, so each router's places are compared with its quota, which is its weighted share of all
// places. Used time decides among the routers that are less than one place below their quota.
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
	a.usage.serve(&c.account.account)
}
