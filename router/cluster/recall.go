package cluster

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When a call is returned, later ones may be in transit. The replica that returned it raises a bar
// and returns these, too. The line sends a recall behind them on each path, and sends no call until
// all recalls are answered. Then every call is either delivered or in its place.

// recall is the state of a line that waits for calls in transit.
type recall struct {
	last    uint64 // the number of the last call in transit
	pending []recallPath
	until   time.Time
}

// recallPath is a path of calls. through is the owner that forwards them, or the same as to.
type recallPath struct{ through, to *registry.Member }

// departures has the calls that found no line and are being sent.
type departures [8]struct {
	sync.RWMutex
	_ [40]byte // fills a cache line
}

// lastSent returns a number that separates the calls that have left from those that will see the
// current lines.
func (x *calls) lastSent() uint64 {
	var last uint64
	for i := range x.departures {
		x.departures[i].Lock()
		last = x.last.Add(1)
		x.departures[i].Unlock()
	}
	return last
}

// onRefused puts a call that a member has returned into its line.
func (x *calls) onRefused(from *registry.Member, f *frame) {
	if c, ok := x.open.take(f.call); ok {
		x.takeReturned(from, f, &c)
	} else if p, ok := x.procedureOf(f); ok { // it is over, but its bar is not
		w := x.room(p.Key.Realm)
		w.lock(f.via)
		defer w.unlock()
		w.line(p.Key).recallFrom(from)
	}
}

func (x *calls) takeReturned(from *registry.Member, f *frame, c *openCall) {
	if x.displaced != nil {
		x.displaced(c.caller)
	}
	r := x.routing(f, c.caller)
	r.uri, r.procedureURI, r.realm, r.progress, r.lost, r.place = cmp.Or(r.uri, c.uri), c.uri, c.realm, c.progress, c.lost, c.place
	r.must, r.flags = true, r.flags&^Queue
	if c.path != nil {
		r.order = c.path.order
	}
	if unpackSkips(&r.skip, f.skips); f.reason == refusedUnavailable {
		r.skip.Tried = append(r.skip.Tried, f.stamp)
	}
	// After a split, an owner that has just met this replica may not have every list yet.
	none := f.reason == refusedNoCallee && x.resolve(&r) == nil
	switch {
	case f.reason == refusedAll:
		x.failNoneAvailable(&r)
	case none && x.holdTime(&r) == 0:
		x.failNoProcedure(&r)
	default:
		x.waitAgain(r, from, f, c.departure, none)
	}
}

// waitAgain puts a returned call into its line. departure is that of its openCall. none reports that its
// procedure has no callee.
func (x *calls) waitAgain(r routing, from *registry.Member, f *frame, departure uint32, none bool) {
	w := x.room(r.realm)
	w.lock(f.via)
	defer w.unlock()
	if none && !x.mayHold(&r) {
		x.failNoProcedure(&r)
		return
	}
	w.enter(&r)
	if l := r.line(); !none && f.reason != refusedUnavailable {
		l.look()
		l.noteRefusal(&r, from, f)
		l.recallFrom(from)
		if f.reason == refusedBusy && r.order != nil && (r.place.bound != 0 || r.order.sentAfter(departure)) {
			l.bind(&r, f.stamp)
		}
	}
	w.keep(&r)
}

// bind makes a call wait for the callee whose full connection has returned it, like the calls in that
// connection. At another callee it could arrive behind later calls of its caller. The callee may never read
// again, so the calls of a line are released maxDelay after the last one was bound.
func (l *line) bind(r *routing, stamp uint64) {
	if t := l.ticket(stamp); t != nil && t.why != refusedGone && l.callees.Open() && len(l.callees.Entries) > 1 {
		l.setReason(t, refusedBusy) // it may have been assumed
		r.place.bound, l.boundUntil = stamp, l.room.now.Add(maxDelay)
	}
}

// boundCallee returns the callee that a call is still bound to, or nil.
func (l *line) boundCallee(r *routing) *registry.Entry {
	if r.place.bound == 0 {
		return nil
	}
	if t := l.ticket(r.place.bound); t != nil && t.why == refusedBusy && !l.boundUntil.IsZero() && r.mayTake(l.callees, t.callee) {
		return t.callee
	}
	r.place.bound = 0
	return nil
}

// noteRefusal keeps further calls from being refused for the same reason.
func (l *line) noteRefusal(r *routing, from *registry.Member, f *frame) {
	why, e := f.reason, findCallee(l.callees, from, f.stamp)
	if r.place.returns++; why == refusedAllFull {
		why = refusedLimit
	}
	switch {
	case why == refusedGone && e != nil:
		l.setReason(l.takeTicket(e, why), why)
	case why == refusedGone && r.place.returns == 1: // the owner's list is probably up to date by now
	case why == refusedNotOwner && from.SupportsTickets.Load():
		l.notOwner = from
	case lacksRoom(why) && e != nil:
		l.takeTicket(e, why).queueFull = why == refusedBusy
		if r.place.returns > 1 && l.callees.Open() && !r.keyed(l.callees) {
			l.takeTickets(r, why) // its payload does not visit every callee
		}
	case lacksRoom(why) && f.stamp == 0 && l.takeTickets(r, why): // the owner found no room
	default:
		l.ownerRest = l.room.now.Add(min(max(routePause, r.place.Absent(l.room.now)/4), maxRoutePause))
	}
}

// awaitsOwner reports whether calls must not be sent to an owner, because it has refused one. A recall
// asks it whether it acts by now, so that no payload travels for that.
func (l *line) awaitsOwner(owner *registry.Member) bool {
	x, now := l.room.x, l.room.now
	if now.Before(l.ownerRest) {
		return true
	}
	if l.notOwner != owner {
		return false
	}
	l.ownerRest = now.Add(routePause)
	sendTo(owner, l.recallFrame(x.last.Load(), owner))
	return true
}

func (l *line) recallFrame(last uint64, to *registry.Member) *frame {
	return &frame{kind: frameRecall, procedure: uint64(l.id), call: last, origin: l.room.x.self.Hash, stamp: to.Hash}
}

// recallFrom recalls the calls in transit, after a member has returned one.
func (l *line) recallFrom(from *registry.Member) {
	x := l.room.x
	l.unrecalled = false
	l.touch()
	if l.recall != nil && slices.ContainsFunc(l.recall.pending, func(p recallPath) bool { return p.to == from }) {
		return
	}
	c := &recall{last: x.lastSent(), until: l.room.now.Add(maxDelay)}
	send := func(through, to *registry.Member) {
		path := recallPath{through, to}
		if through == nil || through == x.self || !through.SupportsTickets.Load() || to != x.self && !to.SupportsTickets.Load() ||
			slices.Contains(c.pending, path) {
			return
		}
		if sendTo(through, l.recallFrame(c.last, to)) {
			c.pending = append(c.pending, path)
		}
	}
	if l.recall != nil {
		for _, path := range l.recall.pending {
			send(path.through, path.to)
		}
	}
	l.recall = c
	send(from, from)
	if !l.callees.Open() {
		return
	}
	var owner *registry.Member
	if l.callees.Chooser == registry.Owner || l.callees.Selection == registry.ByKey {
		owner = l.p.Slot.Owner.Load()
	}
	send(owner, owner)
	send(owner, from)
	for _, e := range l.callees.Entries {
		send(e.Member, e.Member)
		send(owner, e.Member)
	}
}

// recallKeyless recalls the calls that are on their way through the owner, before one without a key waits
// for a credit. Calls with a key go directly, so they can fill a callee before any of those is returned.
func (l *line) recallKeyless(r *routing) {
	x, v := l.room.x, l.callees
	if l.unrecalled && v.Selection == registry.ByKey && x.chooser(l.p, v, r) == registry.Owner {
		l.recallFrom(x.self)
	}
}

// recalling reports whether calls in transit may still be returned.
func (l *line) recalling() bool {
	c, x := l.recall, l.room.x
	if c == nil {
		return false
	}
	c.pending = slices.DeleteFunc(c.pending, func(p recallPath) bool { return !p.through.Up.Load() || !p.to.Up.Load() })
	if len(c.pending) > 0 && l.room.now.Before(c.until) {
		return true
	}
	x.bars.Recall(x.self.Hash, uint64(l.id), c.last)
	l.recall = nil
	return false
}

// onRecall forwards a recall to the member that it is for, or answers it.
func (x *calls) onRecall(from *registry.Member, f *frame) {
	x.bars.Recall(f.origin, f.procedure, f.call)
	if to := x.table.Member(f.recallFor()); to != nil && to != x.self && sendTo(to, f) {
		return
	}
	answer := frame{via: f.via, kind: frameRecalled, procedure: f.procedure, name: f.name, call: f.call, origin: from.Hash, stamp: f.stamp}
	if from.Hash == f.origin {
		answer.origin = x.self.Hash
	}
	if x.ownedEpoch(&x.table.Slots[registry.SlotOf(wamp.ID(f.procedure))]) == 0 {
		answer.reason = refusedNotOwner
	}
	if origin := x.table.Member(f.origin); origin == x.self {
		x.onRecalled(&answer)
	} else if origin != nil {
		sendTo(origin, &answer)
	}
}

func (x *calls) onRecalled(f *frame) {
	x.withLine(f.via, wamp.ID(f.procedure), func(l *line) {
		if l.notOwner != nil && l.notOwner.Hash == f.recallFor() && f.reason == 0 {
			l.notOwner, l.ownerRest = nil, time.Time{}
		}
		if c := l.recall; c != nil && c.last == f.call {
			c.pending = slices.DeleteFunc(c.pending, func(p recallPath) bool { return p.through.Hash == f.origin && p.to.Hash == f.recallFor() })
		}
	})
}

// raiseBar makes the calls that follow a returned one on its way return, too.
func (x *calls) raiseBar(origin *registry.Member, way waiting.Way, f *frame, why refusal) {
	if (origin == x.self || origin.SupportsTickets.Load()) && x.bars.Raise(way, f.procedure, f.call, why, x.clock.Now()) {
		x.expireBars()
	}
}

func (x *calls) expireBars() {
	x.clock.AfterFunc(waiting.BarLife, func() {
		if x.bars.Expire(x.clock.Now()) {
			x.expireBars()
		}
	})
}
