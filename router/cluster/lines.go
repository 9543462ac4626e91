package cluster

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A call that cannot be sent, or was returned, waits in the line of its procedure at its caller's
// replica. Every event changes the line and touches it. advance then sends what can be sent.

const (
	// lookInterval is how often lines and gates look for changes that cause no event, such as a member
	// that has become silent.
	lookInterval = 50 * time.Millisecond
	// undelivered, in the order of a call, puts it behind those that a callee already had.
	undelivered = 1 << 63
	// maxRoutePause is the longest pause between two attempts to reach an owner.
	maxRoutePause = 250 * time.Millisecond
)

// lines are the lines of this replica.
type lines struct {
	n        atomic.Int64 // so that calls need no lookup if there are none
	byID     registry.Shards[wamp.ID, *line]
	byNumber registry.Shards[uint64, *place] // for Realm.Cancel
	rooms    sync.Map                        // by realm: *waitingRoom
	// held is Config.CallHeld.
	held func()
}

// waitingRoom guards the lines of one realm. Calls of procedures without a line do not enter it.
type waitingRoom struct {
	x     *calls
	realm string

	mu      sync.Mutex
	now     time.Time
	via     *backlog.Via // of the goroutine that holds mu
	lines   map[wamp.ID]*line
	touched []*line
	chains  map[chainKey]waiting.Chain[*routing]
	// gathered is the latest line.gathered that needed a search. It saves the next line of that pattern one.
	gathered *registry.CalleeList
}

// line contains the waiting calls of a procedure, or those of a URI without callees.
type line struct {
	waiting.Line[*routing]
	room *waitingRoom
	id   wamp.ID
	key  registry.ProcedureKey
	// stale reports that a callee list has changed.
	stale atomic.Bool

	// p, callees and reach are what the calls were sorted into lanes by. p is nil without callees.
	p       *registry.Procedure
	callees *registry.CalleeList
	reach   uint64
	served  time.Time // since when a callee can be reached; zero if none can

	gathered   *registry.CalleeList // see gather
	tickets    []*ticket
	recall     *recall
	unrecalled bool             // a ticket was taken after the last recall
	notOwner   *registry.Member // has answered that it does not act as the owner
	ownerRest  time.Time        // until then no call is sent to the owner, which has refused one
	boundUntil time.Time        // see bind; zero if no call is bound
	due        time.Time        // of the next look
	touched    bool
	held       bool // Config.CallHeld was called
}

// place is the state of a call that waits, or has waited. The waiting room guards it.
type place struct {
	waiting.Call[*routing]
	room   *waitingRoom
	line   *line
	number uint64 // for Realm.Cancel
	order  *Order
	chain  chainKey
	buffer *waiting.Buffer // has the payload, unless the caller keeps a copy
	// needsCredit reports that it has waited for room, or was held with many others. Without that, a whole
	// backlog would travel to each new callee and back.
	needsCredit bool
	bound       uint64        // the stamp of the only callee that may take it, or 0; see line.bind
	returns     int           // how often it was returned
	left        chan struct{} // closed when it leaves the line; nil unless a piece waits for that
}

// line returns the line that the call is in, or nil.
func (r *routing) line() *line {
	if r.place == nil {
		return nil
	}
	return r.place.line
}

// class returns the waiting.Lane.Class of a call.
func (r *routing) class() string {
	class := string(packSkips(&registry.Skip{Tried: r.skip.Tried}))
	if r.lost > 0 {
		class += "lost" // it has another hold
	}
	return class
}

func (x *calls) room(realm string) *waitingRoom {
	w, ok := x.lines.rooms.Load(realm)
	if !ok {
		w, _ = x.lines.rooms.LoadOrStore(realm, &waitingRoom{
			x: x, realm: realm, lines: map[wamp.ID]*line{}, chains: map[chainKey]waiting.Chain[*routing]{},
		})
	}
	return w.(*waitingRoom)
}

func (w *waitingRoom) lock(via *backlog.Via) {
	w.mu.Lock()
	w.now, w.via = w.x.clock.Now(), via
}

func (w *waitingRoom) unlock() {
	w.advance()
	w.via = nil
	w.mu.Unlock()
}

// withLine changes the line of a procedure. It reports false if there is none.
func (x *calls) withLine(via *backlog.Via, procedure wamp.ID, change func(*line)) bool {
	l, ok := x.lines.byID.Get(procedure)
	if !ok {
		return false
	}
	w := l.room
	w.lock(via)
	defer w.unlock()
	if l = w.lines[procedure]; l == nil {
		return false
	}
	change(l)
	l.touch()
	return true
}

// othersWait reports whether a new call could overtake one that waits.
func (x *calls) othersWait(r *routing) bool {
	if x.lines.n.Load() == 0 {
		return false
	}
	if _, ok := x.lines.byID.Get(r.procedure); ok || r.order != nil && r.order.chained.Load() > 0 {
		return true
	}
	if x.resolve(r); !r.pattern {
		return false
	}
	_, ok := x.lines.byID.Get(r.procedure)
	return ok || r.order != nil && r.order.waiting.Load() > 0 // see line.gather
}

// wait puts a call into its line. If there is no memory for it, it returns what to wait for. That is
// never so for a call with must.
func (x *calls) wait(r routing) Waiter {
	w := x.room(r.realm)
	w.lock(r.via)
	defer w.unlock()
	w.enter(&r)
	return w.keep(&r)
}

// enter puts a call into its line. It still refers to its message, so keep must follow.
func (w *waitingRoom) enter(r *routing) {
	if r.place == nil {
		r.place = &place{room: w, order: r.order}
		r.place.Order, r.place.Since = cmp.Or(r.number, w.x.last.Add(1)), w.now
		r.place.AddAbsent(r.held)
		if r.lost == 0 && len(r.skip.Tried) == 0 {
			r.place.Order |= undelivered
		}
	}
	r.place.Value, r.place.Size = r, r.size()
	r.order, r.number, r.behind, r.role, r.lacks = r.place.order, 0, "", nil, nil
	if r.order != nil {
		r.order.waiting.Add(1)
	}
	if held := w.find(r.called()); held != nil {
		held.touch() // its calls may have to move to a pattern first
	}
	l := w.lineFor(r)
	l.put(r, waiting.ForCallee, 0)
	l.touch()
	w.chain(r, l.soleCallee(r))
}

// keep sends a call that has entered if it can be sent, and else copies it.
func (w *waitingRoom) keep(r *routing) Waiter {
	if w.advance(); !r.place.Waits() {
		return r.lacks
	}
	if room := r.own(); room != nil {
		w.leave(r)
		return room
	}
	if w.x.displaced != nil {
		w.x.displaced(r.caller)
	}
	r.place.number = w.x.last.Add(1)
	w.x.lines.byNumber.Set(r.place.number, r.place)
	if r.caller.Sent(r.place.number); !r.caller.Open() { // it was canceled with an earlier number
		w.leave(r)
	}
	return nil
}

// leave removes a call that was sent or has ended.
func (w *waitingRoom) leave(r *routing) {
	at := r.place
	w.chain(r, nil)
	if at.order != nil {
		at.order.waiting.Add(-1)
	}
	at.line.Remove(&at.Call, w.now)
	if at.line.Empty() || at.line.Len(waiting.ForCallee) > 0 {
		at.line.touch()
	}
	w.x.lines.byNumber.Delete(at.number)
	if at.left != nil {
		close(at.left)
	}
	at.Value, at.line, at.number, at.left = nil, nil, 0, nil
	r.freeMemory()
}

// withWaiting calls f if the call with this number waits.
func (x *calls) withWaiting(number uint64, f func(*place)) {
	if at, ok := x.lines.byNumber.Get(number); ok {
		at.room.lock(nil)
		defer at.room.unlock()
		if at.number == number {
			f(at)
		}
	}
}

// lineFor returns the line of the procedure that gets a call now.
func (w *waitingRoom) lineFor(r *routing) *line {
	key := registry.ProcedureKey{Realm: w.realm, Match: registry.Exact, URI: r.uri}
	r.procedure, r.pattern = w.x.table.LikelyID(key), false
	if p := w.x.resolve(r); p != nil {
		key = p.Key
	}
	l := w.line(key)
	r.procedure = l.id
	return l
}

func (w *waitingRoom) line(key registry.ProcedureKey) *line {
	l := w.find(key)
	if l == nil {
		key.URI = strings.Clone(key.URI)
		id := w.x.table.Hold(key)
		l = &line{room: w, id: id, key: key}
		w.lines[id] = l
		w.x.lines.byID.Set(id, l)
		w.x.lines.n.Add(1)
		l.look()
	}
	return l
}

// put moves a call to a lane of this line.
func (l *line) put(r *routing, state waiting.State, callee uint64) {
	if from := r.place.line; from != nil {
		from.Remove(&r.place.Call, l.room.now)
	}
	r.place.line = l
	l.Put(&r.place.Call, waiting.Lane{State: state, Callee: callee, Class: r.class()}, l.room.now)
}

// touch schedules the line for advance.
func (l *line) touch() {
	if !l.touched {
		l.touched, l.room.touched = true, append(l.room.touched, l)
	}
}

// advance sends the calls of the touched lines that can be sent, and removes lines that have ended.
func (w *waitingRoom) advance() {
	for len(w.touched) > 0 {
		l := w.touched[0]
		w.touched[0], w.touched, l.touched = nil, w.touched[1:], false
		if l.look(); l.recalling() {
			l.lookAfter(lookInterval)
			continue
		}
		if l.gather() {
			continue
		}
		if l.sort(); l.recall != nil {
			continue // it was touched again
		}
		l.useTickets()
		switch {
		case l.touched:
		case len(l.tickets) > 0 || l.queued() > 0:
			l.lookAfter(lookInterval)
		case l.Empty():
			delete(w.lines, l.id)
			w.x.lines.byID.Delete(l.id)
			w.x.lines.n.Add(-1)
			w.x.table.Release(l.id)
		}
	}
}

// gather reports whether the line of a pattern has to advance behind other lines, and schedules that.
// Without callees, each URI of a pattern has its own line. All of them have to hand over their calls before
// the first is sent.
func (l *line) gather() bool {
	w := l.room
	known := l.gathered == l.callees || w.gathered == l.callees
	if l.gathered = l.callees; known || l.p == nil || l.key.Match == registry.Exact {
		return false
	}
	w.gathered = l.callees
	for _, held := range w.lines {
		if held.p == nil && held.key.Match == registry.Exact && pattern.Matches(l.key.Match, l.key.URI, held.key.URI) {
			held.touch()
		}
	}
	l.touch()
	return true
}

// look resets the lanes if the choice of callees may have changed.
func (l *line) look() {
	x, v, reach := l.room.x, registry.NoCallees, uint64(0)
	stale := l.stale.Swap(false)
	if !l.boundUntil.IsZero() && !l.room.now.Before(l.boundUntil) {
		l.boundUntil, stale = time.Time{}, true
	}
	p, ok := x.table.Procedures.Get(l.id)
	if ok {
		v = p.Callees()
	}
	note := func(fact bool) {
		if reach *= 1099511628211; fact { // the prime of FNV
			reach++
		}
	}
	note(x.table.InMinority.Load())
	for i := range v.Entries {
		e := &v.Entries[i]
		note(e.Member.Up.Load())
		note(e.Member.Draining.Load())
		note(x.paused(p, v, e))
	}
	if !stale && v == l.callees && reach == l.reach {
		return
	}
	l.p, l.callees, l.reach = p, v, reach
	l.noteServed()
	l.tickets = slices.DeleteFunc(l.tickets, func(t *ticket) bool {
		t.callee = findCallee(v, t.callee.Member, t.stamp)
		return t.callee == nil || !t.callee.Member.Up.Load() || t.why == refusedGone
	})
	l.Reset(l.room.now)
	for _, r := range l.All() {
		if r.place.chain != (chainKey{}) {
			l.room.chain(r, l.soleCallee(r))
		}
	}
}

// noteServed records whether a callee can be reached. When the last one is gone, the time that calls have
// waited for an owner meanwhile is given back to their hold.
func (l *line) noteServed() {
	now := l.room.now
	switch served := l.callees.Find(func(e *registry.Entry) bool { return e.Member.Up.Load() }) != nil; {
	case served && l.served.IsZero():
		l.served = now
	case !served && !l.served.IsZero():
		for _, r := range l.All() {
			r.place.Discount(now.Sub(l.served), now)
		}
		l.served = time.Time{}
	}
}

// lookAfter touches the line after d at the latest.
func (l *line) lookAfter(d time.Duration) {
	w, due := l.room, l.room.now.Add(d)
	if !l.due.IsZero() && !due.Before(l.due) {
		return
	}
	l.due = due
	w.x.clock.AfterFunc(d, func() {
		w.lock(nil)
		defer w.unlock()
		if w.lines[l.id] == l && l.due.Equal(due) {
			l.due = time.Time{}
			l.touch()
		}
	})
}

// sort routes the calls that wait for a callee, in their order.
func (l *line) sort() {
	var stalled []*routing
	for {
		first, _, bytes := l.First(func(lane waiting.Lane, r *routing) bool {
			return lane.State == waiting.ForCallee && !slices.Contains(stalled, r)
		})
		if first == nil {
			return
		}
		r := first.Value
		if l.held && bytes > waiting.CreditBytes {
			r.place.needsCredit = true
		}
		if !l.route(r) {
			stalled = append(stalled, r)
		}
	}
}

// route sends a call, or moves it to the lane of what it waits for. It reports false if the call
// still waits for a callee.
func (l *line) route(r *routing) bool {
	w := l.room
	if to := w.lineFor(r); to != l {
		to.put(r, waiting.ForCallee, 0)
		to.touch()
		return true
	}
	if l.staysBehind(r, l.soleCallee(r)) {
		return true
	}
	if e := l.boundCallee(r); e != nil {
		return l.awaitRoom(r, verdict{refusedBusy, e})
	}
	v := l.send(r, nil)
	switch {
	case v.why == 0 || v.why == refusedMemory:
		w.leave(r)
	case v.why == refusedChanged:
		l.look()
	case lacksRoom(v.why):
		return l.awaitRoom(r, v)
	default:
		return l.awaitCallee(r, v.why)
	}
	return true
}

// send makes one attempt to send a call. credit is the callee that has given one, or nil.
func (l *line) send(r *routing, credit *registry.Entry) verdict {
	w := l.room
	if !r.caller.Open() || r.must && w.x.refuseForbidden(r) {
		return verdict{}
	}
	r.skip = registry.Skip{Random: w.x.random, Tried: r.skip.Tried, Key: r.skip.Key}
	r.via, r.credited = w.via, credit != nil
	c, ok := r.caller.(waitingCaller)
	if ok && r.timeout > 0 {
		r.timeout = c.TimeoutLeft()
	}
	var v verdict
	if credit != nil {
		v.why = w.x.sendToCallee(l.p, credit, r)
	} else {
		v = w.x.attempt(r)
	}
	if ok && v.why == 0 && r.place.number != 0 {
		c.Waited(r.uri, r.details, r.place.Since)
	} else if v.why != 0 && r.owned {
		r.shareCopy()
	}
	return v
}

// awaitCallee keeps a call that found no callee, or no owner, until its deadline. It reports true if
// the call has ended.
func (l *line) awaitCallee(r *routing, why refusal) bool {
	w := l.room
	absent, hold := r.place.Absent(w.now), w.x.holdTime(r)
	switch {
	case why == refusedNoCallee:
		if held := w.x.lines.held; !l.held && held != nil {
			held()
		}
		l.held = true
		l.lookAfter(min(hold-absent, waiting.Renewal))
	case absent >= max(hold, routeWait):
		w.x.failTimeout(r)
		w.leave(r)
		return true
	default:
		l.lookAfter(min(max(time.Millisecond, absent/16), lookInterval))
	}
	return false
}

// holdTime returns how long a call may wait while its procedure has no callee.
func (x *calls) holdTime(r *routing) time.Duration {
	hold := x.table.CallLimits.Load().Hold(r.realm, r.uri)
	if r.lost > 0 {
		hold = max(hold, routeWait)
	}
	return hold
}

// mayHold reports whether a call has some of its hold left.
func (x *calls) mayHold(r *routing) bool {
	if r.place == nil {
		return x.holdTime(r) > 0
	}
	return x.holdTime(r) > r.place.Absent(r.place.room.now)
}

// listChanged wakes the calls that a change of a callee list concerns. It is called within a step of
// the control protocol, so it only schedules the work.
func (x *calls) listChanged(p *registry.Procedure) {
	x.wakeGates(p)
	if x.lines.n.Load() == 0 {
		return
	}
	ids := []wamp.ID{p.ID}
	if p.Key.Match != registry.Exact {
		x.lines.byID.Each(func(id wamp.ID, l *line) {
			if l.key.Realm == p.Key.Realm && (l.key.Match != registry.Exact || pattern.Matches(p.Key.Match, p.Key.URI, l.key.URI)) {
				ids = append(ids, id)
			}
		})
		slices.Sort(ids) // so that simulations are reproducible
	} else if wider := x.table.MatchPattern(p.Key.Realm, p.Key.URI); wider != nil {
		ids = append(ids, wider.ID)
	}
	for _, id := range ids {
		if l, ok := x.lines.byID.Get(id); ok && !l.stale.Swap(true) {
			x.clock.AfterFunc(0, func() { x.withLine(nil, id, (*line).look) })
		}
	}
}
