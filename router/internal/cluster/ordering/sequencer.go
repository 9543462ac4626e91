package ordering

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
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
func (seq *Sequencer) Deliver(origin *registry.Member, behind wire.OrderMarkers, number uint64, deliver func(early bool) (release func(), err error)) error {
	seq.mu.Lock()
	defer seq.mu.Unlock()
	seq.releaseDue() // calls that need not wait any more come first
	on, lacks := seq.firstMissing(origin.Hash, behind)
	release, err := deliver(lacks != 0)
	if lacks == 0 || err != nil {
		return err
	}
	seq.delay(on, &delayedCall{
		number:             cmp.Or(number, seq.callCounter.Add(1)),
		origin:             origin.Hash,
		awaitedMarkers:     behind,
		since:              seq.clock.Now(),
		release:            release,
		firstMissingMarker: lacks,
	})
	seq.checkLater()
	return nil
}

// MarkersArrived reports whether a local caller's next call can be delivered without overtaking its earlier calls. That is
// so if none of the given marker frames, which were sent after those calls, is still awaited.
func (seq *Sequencer) MarkersArrived(behind wire.OrderMarkers) bool {
	seq.mu.Lock()
	defer seq.mu.Unlock()
	seq.releaseDue()
	_, lacks := seq.firstMissing(seq.self.Hash, behind)
	return lacks == 0
}

// OnMarker handles a marker frame, which shows that the calls sent before it have arrived, and releases the calls that waited
// for them. If mark.ForwardToAll is true, it forwards the marker to all routers.
func (seq *Sequencer) OnMarker(from *registry.Member, mark wire.OrderMarker) {
	if mark.Origin != 0 {
		seq.record(mark.Number, route{mark.Origin, from.Hash})
		return
	}
	if mark.ForwardToAll {
		for _, m := range seq.table.AllMembers() {
			if m != seq.self {
				wire.Send(m, nil, wire.OrderMarker{Number: mark.Number, Origin: from.Hash})
			}
		}
	}
	// The marker covers two routes: calls sent directly to local callees, and calls whose callees this router has chosen.
	seq.record(mark.Number, route{from.Hash, from.Hash}, route{from.Hash, seq.self.Hash})
}

// LinkUp is called when a new link to a router is up. It replaces the ordering markers that may have been lost with the old
// link.
func (seq *Sequencer) LinkUp(to *registry.Member) {
	wire.Send(to, nil, wire.OrderMarker{Number: seq.callCounter.Add(1), ForwardToAll: true})
	seq.mu.Lock()
	defer seq.mu.Unlock()
	// The order is fixed, so that simulations are reproducible.
	for _, r := range slices.SortedFunc(maps.Keys(seq.latestMarkers), route.compare) {
		switch {
		case seq.hasRemovedRouter(r):
			delete(seq.latestMarkers, r)
		case r.forwarder == seq.self.Hash && r.origin != to.Hash:
			wire.Send(to, nil, wire.OrderMarker{Number: seq.latestMarkers[r], Origin: r.origin})
		}
	}
}

// ForgetRemovedRouters drops the markers of the routes whose origin or forwarder is no longer a member. If such a router
// returns, its new link replaces them.
func (seq *Sequencer) ForgetRemovedRouters() {
	seq.mu.Lock()
	defer seq.mu.Unlock()
	maps.DeleteFunc(seq.latestMarkers, func(r route, _ uint64) bool { return seq.hasRemovedRouter(r) })
}

func (seq *Sequencer) hasRemovedRouter(r route) bool {
	return seq.table.Member(r.origin) == nil || seq.table.Member(r.forwarder) == nil
}

// record notes that the ordering marker with number has arrived on routes, and releases the calls that have waited for it.
func (seq *Sequencer) record(number uint64, routes ...route) {
	seq.mu.Lock()
	defer seq.mu.Unlock()
	for _, r := range routes {
		seq.latestMarkers[r] = max(seq.latestMarkers[r], number)
	}
	seq.releaseDue()
}

// routeOf returns the route on which a marker frame from the router origin reaches this router. It returns false if the
// marker was only for another router.
func (seq *Sequencer) routeOf(origin uint64, mark wire.OrderMarkerID) (route, bool) {
	if mark.Forwarded {
		return route{origin, mark.To}, true
	}
	return route{origin, origin}, mark.To == seq.self.Hash
}

// isMarkerPending reports whether the marker frame with the given number, which follows earlier calls on the route, has not
// arrived yet but still can. It cannot if this router has no link to the route's forwarder.
func (seq *Sequencer) isMarkerPending(on route, number uint64) bool {
	if seq.latestMarkers[on] >= number {
		return false
	}
	through := seq.table.Member(on.forwarder)
	return through != nil && (through == seq.self || through.Connected.Load())
}

// firstMissing returns the route and number of the first of the given marker frames that a call must still wait for, so as
// not to overtake earlier calls. The number is 0 if there is none.
func (seq *Sequencer) firstMissing(origin uint64, behind wire.OrderMarkers) (on route, number uint64) {
	for mark := range behind.All {
		r, comesHere := seq.routeOf(origin, mark)
		if comesHere && seq.isMarkerPending(r, mark.Number) {
			return r, mark.Number
		}
	}
	return route{}, 0
}

// delay inserts call into seq.delayed, behind the calls that wait for the same ordering marker or an earlier one.
func (seq *Sequencer) delay(on route, call *delayedCall) {
	at, _ := slices.BinarySearchFunc(seq.delayed[on], call.firstMissingMarker+1, func(c *delayedCall, number uint64) int {
		return cmp.Compare(c.firstMissingMarker, number)
	})
	seq.delayed[on] = slices.Insert(seq.delayed[on], at, call)
}

// releaseDue releases the delayed calls that need no longer wait for their callers' earlier calls. mu must be held, so that
// later calls stay behind them.
func (seq *Sequencer) releaseDue() {
	if len(seq.delayed) == 0 {
		return
	}
	var woken []*delayedCall
	for on, calls := range seq.delayed {
		for len(calls) > 0 && !seq.isMarkerPending(on, calls[0].firstMissingMarker) {
			woken = append(woken, calls[0])
			calls[0] = nil
			calls = calls[1:]
		}
		if len(calls) == 0 {
			delete(seq.delayed, on)
		} else {
			seq.delayed[on] = calls
		}
	}
	// Sort by call number, so that the calls of one session keep their order.
	slices.SortFunc(woken, func(a, b *delayedCall) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.origin, b.origin))
	})
	for _, call := range woken {
		on, lacks := seq.firstMissing(call.origin, call.awaitedMarkers)
		if lacks == 0 {
			call.release()
			continue
		}
		call.firstMissingMarker = lacks
		seq.delay(on, call)
	}
}

// giveUp treats the ordering markers that call waits for as arrived, which also releases later calls that wait for them.
func (seq *Sequencer) giveUp(call *delayedCall) {
	for mark := range call.awaitedMarkers.All {
		r, comesHere := seq.routeOf(call.origin, mark)
		if comesHere {
			seq.latestMarkers[r] = max(seq.latestMarkers[r], mark.Number)
		}
	}
}

func (seq *Sequencer) checkLater() {
	if !seq.checkScheduled {
		seq.checkScheduled = true
		seq.clock.AfterFunc(checkInterval, seq.check)
	}
}

// check releases the delayed calls that have waited too long for earlier calls, or that wait for a router whose links are
// down.
func (seq *Sequencer) check() {
	seq.mu.Lock()
	defer seq.mu.Unlock()
	seq.checkScheduled = false
	now := seq.clock.Now()
	for _, calls := range seq.delayed {
		for _, call := range calls {
			if now.Sub(call.since) >= waiting.OrderWait {
				seq.giveUp(call)
			}
		}
	}
	seq.releaseDue()
	if len(seq.delayed) > 0 {
		seq.checkLater()
	}
}
