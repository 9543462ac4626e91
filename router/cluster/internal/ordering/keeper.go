package ordering

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// checkInterval is how often delayed calls are checked. The member that should forward a mark may be gone.
const checkInterval = 50 * time.Millisecond

// Clock is the source of time.
type Clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func())
}

// Keeper keeps calls in order at one router. It sends the marks of the sessions here, and delays the calls for
// callees here.
type Keeper struct {
	self  *registry.Member
	table *registry.Table
	clock Clock
	// numbers is the source of the numbers of this router's calls and marks. They only grow, so a mark also stands
	// for all earlier ones on its route.
	numbers *atomic.Uint64

	mu sync.Mutex
	// seen is the largest number of a mark that has arrived on a route, or was given up.
	seen map[route]uint64
	// delayed has each call under the route of the first mark that it lacks, sorted by the number of that mark. No
	// list is empty. A paused owner delays thousands of calls, and no call or mark may have to look at them all.
	delayed map[route][]*delayedCall
	// checkScheduled is true while delayed is not empty, and until the next check.
	checkScheduled bool
}

// route is the way by which marks reach this router: from a caller's router through an owner. For a mark that comes
// directly, through is the origin too.
type route struct{ origin, through uint64 }

func (r route) compare(o route) int {
	return cmp.Or(cmp.Compare(r.origin, o.origin), cmp.Compare(r.through, o.through))
}

// delayedCall is a call that its callee has stored and does not deliver yet.
type delayedCall struct {
	number  uint64 // at its origin
	origin  uint64
	behind  wire.Marks
	since   time.Time
	release func()
	lacks   uint64 // the number of the mark under which it is kept
}

// NewKeeper returns the keeper of a router. numbers is the counter that numbers its calls.
func NewKeeper(self *registry.Member, table *registry.Table, clock Clock, numbers *atomic.Uint64) *Keeper {
	return &Keeper{
		self:    self,
		table:   table,
		clock:   clock,
		numbers: numbers,
		seen:    map[route]uint64{},
		delayed: map[route][]*delayedCall{},
	}
}

// Deliver passes a call to a callee here with deliver, and returns its error. If one of the marks is missing, early
// is true. Then the callee must store the call, and deliver must return the function that releases it.
//
// origin is the caller's router, and number that of the call there. It is 0 for a call that was not sent.
func (k *Keeper) Deliver(origin *registry.Member, behind wire.Marks, number uint64, deliver func(early bool) (release func(), err error)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.releaseDue() // calls that need not wait any more come first
	on, lacks := k.firstMissing(origin.Hash, behind)
	release, err := deliver(lacks != 0)
	if lacks == 0 || err != nil {
		return err
	}
	k.delay(on, &delayedCall{
		number:  cmp.Or(number, k.numbers.Add(1)),
		origin:  origin.Hash,
		behind:  behind,
		since:   k.clock.Now(),
		release: release,
		lacks:   lacks,
	})
	k.checkLater()
	return nil
}

// Arrived reports whether a call of a caller here with these marks could be delivered at once.
func (k *Keeper) Arrived(behind wire.Marks) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.releaseDue()
	_, lacks := k.firstMissing(k.self.Hash, behind)
	return lacks == 0
}

// OnMark handles a mark, and forwards it if the sender asks for that.
func (k *Keeper) OnMark(from *registry.Member, mark wire.Mark) {
	if mark.Origin != 0 {
		k.record(mark.Number, route{mark.Origin, from.Hash})
		return
	}
	if mark.ForAll {
		for _, m := range k.table.AllMembers() {
			if m != k.self {
				peer.Send(m, nil, wire.Mark{Number: mark.Number, Origin: from.Hash})
			}
		}
	}
	// The calls before it were for callees here, or for this router as an owner.
	k.record(mark.Number, route{from.Hash, from.Hash}, route{from.Hash, k.self.Hash})
}

// LinkUp sends the marks to a member with new links that may have been lost with the old ones.
func (k *Keeper) LinkUp(to *registry.Member) {
	peer.Send(to, nil, wire.Mark{Number: k.numbers.Add(1), ForAll: true})
	k.mu.Lock()
	defer k.mu.Unlock()
	// The order is fixed, so that simulations are reproducible.
	for _, r := range slices.SortedFunc(maps.Keys(k.seen), route.compare) {
		switch {
		case k.table.Member(r.origin) == nil || k.table.Member(r.through) == nil:
			delete(k.seen, r)
		case r.through == k.self.Hash && r.origin != to.Hash:
			peer.Send(to, nil, wire.Mark{Number: k.seen[r], Origin: r.origin})
		}
	}
}

// record stores that a mark has arrived, and releases the calls that have waited for it.
func (k *Keeper) record(number uint64, routes ...route) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range routes {
		k.seen[r] = max(k.seen[r], number)
	}
	k.releaseDue()
}

// routeOf returns the route of a mark to this router. It reports false if the mark went to the callees of another one.
func (k *Keeper) routeOf(origin uint64, mark wire.MarkID) (route, bool) {
	if mark.Dealt {
		return route{origin, mark.To}, true
	}
	return route{origin, origin}, mark.To == k.self.Hash
}

// awaits reports whether a mark has not arrived and still can. Nothing more arrives through a member without links.
func (k *Keeper) awaits(on route, number uint64) bool {
	if k.seen[on] >= number {
		return false
	}
	through := k.table.Member(on.through)
	return through != nil && (through == k.self || through.Connected.Load())
}

// firstMissing returns the first mark that a call has to wait for. Its number is 0 if there is none.
func (k *Keeper) firstMissing(origin uint64, behind wire.Marks) (on route, number uint64) {
	for mark := range behind.All {
		r, comesHere := k.routeOf(origin, mark)
		if comesHere && k.awaits(r, mark.Number) {
			return r, mark.Number
		}
	}
	return route{}, 0
}

// delay adds a call behind those that lack the same mark or an earlier one.
func (k *Keeper) delay(on route, call *delayedCall) {
	at, _ := slices.BinarySearchFunc(k.delayed[on], call.lacks+1, func(c *delayedCall, number uint64) int {
		return cmp.Compare(c.lacks, number)
	})
	k.delayed[on] = slices.Insert(k.delayed[on], at, call)
}

// releaseDue releases the calls whose marks have all arrived or were given up. mu must be held, so that later calls
// stay behind them.
func (k *Keeper) releaseDue() {
	if len(k.delayed) == 0 {
		return
	}
	var woken []*delayedCall
	for on, calls := range k.delayed {
		for len(calls) > 0 && !k.awaits(on, calls[0].lacks) {
			woken = append(woken, calls[0])
			calls[0] = nil
			calls = calls[1:]
		}
		if len(calls) == 0 {
			delete(k.delayed, on)
		} else {
			k.delayed[on] = calls
		}
	}
	// By number, so that the calls of one session keep their order.
	slices.SortFunc(woken, func(a, b *delayedCall) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.origin, b.origin))
	})
	for _, call := range woken {
		on, lacks := k.firstMissing(call.origin, call.behind)
		if lacks == 0 {
			call.release()
			continue
		}
		call.lacks = lacks
		k.delay(on, call)
	}
}

// giveUp stops waiting for the marks of a call, for later calls as well.
func (k *Keeper) giveUp(call *delayedCall) {
	for mark := range call.behind.All {
		r, comesHere := k.routeOf(call.origin, mark)
		if comesHere {
			k.seen[r] = max(k.seen[r], mark.Number)
		}
	}
}

func (k *Keeper) checkLater() {
	if !k.checkScheduled {
		k.checkScheduled = true
		k.clock.AfterFunc(checkInterval, k.check)
	}
}

// check releases the calls that have waited too long, or for a member that has lost its links.
func (k *Keeper) check() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.checkScheduled = false
	now := k.clock.Now()
	for _, calls := range k.delayed {
		for _, call := range calls {
			if now.Sub(call.since) >= waiting.OrderWait {
				k.giveUp(call)
			}
		}
	}
	k.releaseDue()
	if len(k.delayed) > 0 {
		k.checkLater()
	}
}
