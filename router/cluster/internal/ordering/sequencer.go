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

// checkInterval is how often the calls that wait for their callers' earlier calls are checked for release. Polling is needed
// because the router that should signal the arrival of those calls may be gone.
const checkInterval = 50 * time.Millisecond

// Clock is the source of time.
type Clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func())
}

// Sequencer keeps each caller's calls in order at one router. When a local caller's calls change their path, it sends a marker
// frame behind the calls on the old path. It delays calls to local callees until the markers sent before them have arrived.
type Sequencer struct {
	self  *registry.Member
	table *registry.Table
	clock Clock
	// callCounter is the counter that numbers this router's calls, and the marker frames sent behind them. It only grows, so the
	// arrival of a marker also covers all earlier markers on its route.
	callCounter *atomic.Uint64

	mu sync.Mutex
	// latestMarkers maps each route to the highest number of a marker frame that has arrived on it or has timed out. No call waits
	// any longer for the calls sent before that marker.
	latestMarkers map[route]uint64
	// delayed holds the calls that wait for a marker frame, which shows that their callers' earlier calls have arrived. It
	// maps the route of a call's first missing marker to the calls, sorted by that marker's number. No list is empty. The
	// index avoids a scan for each call or marker, since a paused router can delay thousands of calls.
	delayed map[route][]*delayedCall
	// checkScheduled is true while the timer for the next check of the delayed calls is set. It is always true while any
	// call is delayed.
	checkScheduled bool
}

// route is a path on which calls, and the marker frames behind them, reach this router. origin is the hash of the caller's
// router, and forwarder is that of the forwarding router. On a direct path, the two are equal.
type route struct{ origin, forwarder uint64 }

func (r route) compare(o route) int {
	return cmp.Or(cmp.Compare(r.origin, o.origin), cmp.Compare(r.forwarder, o.forwarder))
}

// delayedCall is a call that is held back at its callee's router until the caller's earlier calls have arrived.
type delayedCall struct {
	number         uint64 // the call's number at the caller's router
	origin         uint64
	awaitedMarkers wire.OrderMarkers
	since          time.Time
	release        func()
	// firstMissingMarker is the number of the first marker frame that the call still waits for. A marker shows that earlier
	// calls have arrived.
	firstMissingMarker uint64
}

// NewSequencer returns a Sequencer, which keeps calls in order at the router self. numbers is the counter that numbers that
// router's calls.
func NewSequencer(self *registry.Member, table *registry.Table, clock Clock, numbers *atomic.Uint64) *Sequencer {
	return &Sequencer{
		self:          self,
		table:         table,
		clock:         clock,
		callCounter:   numbers,
		latestMarkers: map[route]uint64{},
		delayed:       map[route][]*delayedCall{},
	}
}

// Deliver runs the callback deliver to pass a call to a local callee, and returns its error. The parameter behind lists the
// marker frames that were sent after the caller's earlier calls on other paths. If one has not arrived, the call has
// overtaken them, and early is true. The callback must then store the call, and return a function that releases it.
//
// origin is the caller's router, and number is the call's number there, or 0 if the call has not left that router.
func (k *Sequencer) Deliver(origin *registry.Member, behind wire.OrderMarkers, number uint64, deliver func(early bool) (release func(), err error)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.releaseDue() // calls that need not wait any more come first
	on, lacks := k.firstMissing(origin.Hash, behind)
	release, err := deliver(lacks != 0)
	if lacks == 0 || err != nil {
		return err
	}
	k.delay(on, &delayedCall{
		number:             cmp.Or(number, k.callCounter.Add(1)),
		origin:             origin.Hash,
		awaitedMarkers:     behind,
		since:              k.clock.Now(),
		release:            release,
		firstMissingMarker: lacks,
	})
	k.checkLater()
	return nil
}

// MarkersArrived reports whether a local caller's next call can be delivered without overtaking its earlier calls. That is
// so if none of the given marker frames, which were sent after those calls, is still awaited.
func (k *Sequencer) MarkersArrived(behind wire.OrderMarkers) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.releaseDue()
	_, lacks := k.firstMissing(k.self.Hash, behind)
	return lacks == 0
}

// OnMarker handles a marker frame, which shows that the calls sent before it have arrived, and releases the calls that waited
// for them. If mark.ForwardToAll is true, it forwards the marker to all routers.
func (k *Sequencer) OnMarker(from *registry.Member, mark wire.OrderMarker) {
	if mark.Origin != 0 {
		k.record(mark.Number, route{mark.Origin, from.Hash})
		return
	}
	if mark.ForwardToAll {
		for _, m := range k.table.AllMembers() {
			if m != k.self {
				peer.Send(m, nil, wire.OrderMarker{Number: mark.Number, Origin: from.Hash})
			}
		}
	}
	// The marker covers two routes: calls sent directly to local callees, and calls whose callees this router has chosen.
	k.record(mark.Number, route{from.Hash, from.Hash}, route{from.Hash, k.self.Hash})
}

// LinkUp is called when a new link to a router is up. It replaces the ordering markers that may have been lost with the old
// link.
func (k *Sequencer) LinkUp(to *registry.Member) {
	peer.Send(to, nil, wire.OrderMarker{Number: k.callCounter.Add(1), ForwardToAll: true})
	k.mu.Lock()
	defer k.mu.Unlock()
	// The order is fixed, so that simulations are reproducible.
	for _, r := range slices.SortedFunc(maps.Keys(k.latestMarkers), route.compare) {
		switch {
		case k.table.Member(r.origin) == nil || k.table.Member(r.forwarder) == nil:
			delete(k.latestMarkers, r)
		case r.forwarder == k.self.Hash && r.origin != to.Hash:
			peer.Send(to, nil, wire.OrderMarker{Number: k.latestMarkers[r], Origin: r.origin})
		}
	}
}

// record notes that the ordering marker with number has arrived on routes, and releases the calls that have waited for it.
func (k *Sequencer) record(number uint64, routes ...route) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range routes {
		k.latestMarkers[r] = max(k.latestMarkers[r], number)
	}
	k.releaseDue()
}

// routeOf returns the route on which a marker frame from the router origin reaches this router. It returns false if the
// marker was only for another router.
func (k *Sequencer) routeOf(origin uint64, mark wire.OrderMarkerID) (route, bool) {
	if mark.Forwarded {
		return route{origin, mark.To}, true
	}
	return route{origin, origin}, mark.To == k.self.Hash
}

// isMarkerPending reports whether the marker frame with the given number, which follows earlier calls on the route, has not
// arrived yet but still can. It cannot if this router has no link to the route's forwarder.
func (k *Sequencer) isMarkerPending(on route, number uint64) bool {
	if k.latestMarkers[on] >= number {
		return false
	}
	through := k.table.Member(on.forwarder)
	return through != nil && (through == k.self || through.Connected.Load())
}

// firstMissing returns the route and number of the first of the given marker frames that a call must still wait for, so as
// not to overtake earlier calls. The number is 0 if there is none.
func (k *Sequencer) firstMissing(origin uint64, behind wire.OrderMarkers) (on route, number uint64) {
	for mark := range behind.All {
		r, comesHere := k.routeOf(origin, mark)
		if comesHere && k.isMarkerPending(r, mark.Number) {
			return r, mark.Number
		}
	}
	return route{}, 0
}

// delay inserts call into k.delayed, behind the calls that wait for the same ordering marker or an earlier one.
func (k *Sequencer) delay(on route, call *delayedCall) {
	at, _ := slices.BinarySearchFunc(k.delayed[on], call.firstMissingMarker+1, func(c *delayedCall, number uint64) int {
		return cmp.Compare(c.firstMissingMarker, number)
	})
	k.delayed[on] = slices.Insert(k.delayed[on], at, call)
}

// releaseDue releases the delayed calls that need no longer wait for their callers' earlier calls. mu must be held, so that
// later calls stay behind them.
func (k *Sequencer) releaseDue() {
	if len(k.delayed) == 0 {
		return
	}
	var woken []*delayedCall
	for on, calls := range k.delayed {
		for len(calls) > 0 && !k.isMarkerPending(on, calls[0].firstMissingMarker) {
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
	// Sort by call number, so that the calls of one session keep their order.
	slices.SortFunc(woken, func(a, b *delayedCall) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.origin, b.origin))
	})
	for _, call := range woken {
		on, lacks := k.firstMissing(call.origin, call.awaitedMarkers)
		if lacks == 0 {
			call.release()
			continue
		}
		call.firstMissingMarker = lacks
		k.delay(on, call)
	}
}

// giveUp treats the ordering markers that call waits for as arrived, which also releases later calls that wait for them.
func (k *Sequencer) giveUp(call *delayedCall) {
	for mark := range call.awaitedMarkers.All {
		r, comesHere := k.routeOf(call.origin, mark)
		if comesHere {
			k.latestMarkers[r] = max(k.latestMarkers[r], mark.Number)
		}
	}
}

func (k *Sequencer) checkLater() {
	if !k.checkScheduled {
		k.checkScheduled = true
		k.clock.AfterFunc(checkInterval, k.check)
	}
}

// check releases the delayed calls that have waited too long for earlier calls, or that wait for a router whose links are
// down.
func (k *Sequencer) check() {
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
