package cluster

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// routeWait is how long a call waits while no callee, or no owner of its rotation, can be reached.
	routeWait = 10 * time.Second
	// routePause is the pause before another attempt if there is nothing to wait for.
	routePause = 5 * time.Millisecond
)

// Waiter is what a call waits for if there is no room for it.
type Waiter interface {
	// WaitRoom blocks until there may be room.
	WaitRoom(ctx context.Context) error
}

// calls routes calls: at the caller's replica, at the owner of the procedure's slot, and at the
// callee's replica. Calls that do not wait share no exclusive lock. The order of the locks is in doc.go.
type calls struct {
	self  *registry.Member
	table *registry.Table
	alone bool // there is no network, so no call is ever in transit
	// open are the calls of callers here that are on another replica.
	open openCalls
	// progressive are the callees here that have progressive calls from other replicas.
	progressive registry.Shards[remoteCall, remoteInvocation]
	// streams are the progressive results from callees here to callers on other replicas.
	streams     registry.Shards[remoteCall, *answerStream]
	lines       lines
	gates       gates
	bars        waiting.Bars
	departures  departures
	audits      audits
	invocations invocationIndex
	marks       marks
	// balanced are the procedures for which this replica, as the owner, chooses the least busy
	// callee.
	balanced registry.Shards[wamp.ID, *registry.Procedure]
	last     atomic.Uint64
	clock    clock
	random   func(n int) int
	// pending calls f with the callee and the caller of each call that a callee here has not
	// answered.
	pending func(f func(Callee, Caller))
	// eject marks the callee of a record here as ejected until a time, or removes the mark if that is
	// zero.
	eject func(callee *registry.Record, until time.Time)
	// memory is the budget of the router for frames that must be copied because they cannot be sent
	// at once.
	memory *budget.Budget
	// observe is called, if a test sets it, for each turn of a rotation, with the callees that were
	// skipped. It is called when the owner deals the turn, and when the callee's replica delivers
	// it.
	observe func(p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool)
	// displaced is called, if a test sets it, for each call that has lost its place among the calls
	// of its session, because it was returned or waits.
	displaced func(Caller)
}

// clock is the source of time. Tests replace it.
type clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func())
}

// openCall is a call that is on another replica, or on its way there.
type openCall struct {
	caller    Caller
	procedure wamp.ID
	// at is the replica that has the call. If the links to it break, the call is lost.
	at *registry.Member
	// forwarder is the owner that forwarded the call to at, if there is one. If the links between
	// the two break, the call may not have arrived.
	forwarder *registry.Member
	// killed reports that it was canceled with Kill.
	killed    bool
	departure uint32 // see Order.sentAfter
	realm     string
	// uri is the URI of the procedure, for error messages. It is empty for patterns.
	uri string
	// lost is how often the call was lost with a callee.
	lost int
	// place is set if the call has waited.
	place *place
	// progress is set for progressive calls.
	progress *progressiveCall
	// credit is set when progressive results have arrived.
	credit *credit
	path   *callPath
}

// routing is the state of a call that is being routed.
type routing struct {
	procedure    wamp.ID
	realm        string
	uri          string // the URI that was called; empty if only the procedure's id is known
	pattern      bool   // procedure is a pattern that matches the URI
	caller       Caller
	details      wamp.Dict
	payload      wamp.Payload
	flags        CallFlags
	timeout      uint32
	skip         registry.Skip
	lost         int              // how often the call was lost with a callee
	number       uint64           // the number that it was sent with before it was returned
	place        *place           // set if it has waited
	held         time.Duration    // how much of its hold it used while it waited for memory
	lacks        Waiter           // the memory that it needs, after refusedMemory
	procedureURI string           // a copy of the URI that outlives the frame
	progress     *progressiveCall // for progressive calls
	describe     *Call            // provides the details if the callees have flags
	via          *backlog.Via     // the connection it came in on; nil if another goroutine reads that
	role         []byte           // of a caller on another replica
	must         bool             // see Call.Must
	owned        bool             // details, payload and uri are copies that belong to the call
	memory       int              // bytes taken from the caller's memory for the copies; see freeMemory
	order        *Order           // of the caller's session; nil if the order does not matter
	behind       string           // the marks that it must arrive behind, as received from the caller's replica
	credited     bool             // it is sent for a credit
	reports      bool             // the owner wants to know the load of the callee
}

func newCalls(self *registry.Member, t *registry.Table, c clock, pending func(func(Callee, Caller))) *calls {
	x := &calls{self: self, table: t, clock: c, random: rand.IntN, pending: pending}
	x.progressive.Init()
	x.streams.Init()
	x.balanced.Init()
	x.lines.byID.Init()
	x.lines.byNumber.Init()
	x.gates.byKey.Init()
	t.OnCalleesChange = x.calleesChanged
	return x
}

// Call sends a call to a callee. It returns nil if the call is on its way, or waits in the line of
// its procedure. The answer goes to c.Caller, perhaps before Call returns.
//
// It returns a Waiter if the call must be copied and there is no memory. The caller must wait for it
// and call Call again with the same c. A call that finds no memory for long is answered with an error.
func (r *Realm) Call(c *Call) Waiter {
	x := r.node.calls
	route := r.routing(c)
	if c.Must && x.refuseForbidden(&route) || !c.Caller.Open() {
		return nil
	}
	var departing *sync.RWMutex
	if !x.alone {
		departing = &x.departures[c.Via.Number()%uint32(len(x.departures))].RWMutex
		departing.RLock()
	}
	sent := !x.othersWait(&route) && x.attempt(&route).why == 0
	if departing != nil {
		departing.RUnlock()
	}
	if sent {
		return nil
	}
	now := x.clock.Now()
	if c.wait == nil {
		c.wait = &memoryWait{since: now}
	}
	waited, room := now.Sub(c.wait.since), route.lacks
	if room == nil {
		route.held = c.wait.noteAbsence(x.resolve(&route) == nil, now)
		room = x.wait(route)
	}
	if room != nil && waited > routeWait+time.Second { // the dealer ends the wait before, and names the limit
		route.fail(wamp.ErrUnavailable, "there is no memory for a copy of the call")
		return nil
	}
	return room
}

// noteAbsence returns for how long a call that waits for memory has had no callee.
func (w *memoryWait) noteAbsence(absent bool, now time.Time) time.Duration {
	if !absent {
		w.absent = time.Time{}
		return 0
	}
	if w.absent.IsZero() {
		w.absent = now
	}
	return now.Sub(w.absent)
}

func (r *Realm) routing(c *Call) routing {
	route := routing{
		via: c.Via, procedure: r.node.table.LikelyID(r.key(registry.Exact, c.URI)), realm: r.name, uri: c.URI,
		caller: c.Caller, details: c.Details, payload: c.Payload, flags: c.Flags, timeout: c.Timeout,
		lost: c.Lost, must: c.Must, skip: registry.Skip{Random: r.node.calls.random, Key: c.Key}, order: c.Order,
	}
	if c.Describe != nil && !c.described {
		route.describe = c
	}
	return route
}

// attempt chooses a callee for a call of a caller here, and sends the call to it.
func (x *calls) attempt(r *routing) verdict {
	p, l := x.resolve(r), r.line()
	if p == nil {
		if x.mayHold(r) {
			return verdict{why: refusedNoCallee}
		}
		if l != nil && l.held && r.place.Absent(l.room.now) >= maxDelay && !x.table.InMinority.Load() {
			x.failNoProcedure(r) // a registration would be known by now, and the call could be lost with the owner
			return verdict{}
		}
		return verdict{why: x.askOwner(r)}
	}
	v := p.Callees()
	if len(v.Entries) == 0 || l != nil && l.callees != v {
		return verdict{why: refusedChanged}
	}
	if !r.pattern {
		r.procedureURI = p.Key.URI
	}
	if v.Exclusive && x.table.InMinority.Load() {
		x.refuseInMinority(r)
		return verdict{}
	}
	if v.Flags != 0 && r.describe != nil {
		c := r.describe
		details, room := c.Describe(c, v.Flags)
		if room != nil {
			r.lacks = room
			return verdict{why: refusedMemory}
		}
		c.described, c.Details = true, details
		r.details, r.must, r.describe = details, c.Must, nil
	}
	r.findKey(v)
	var result verdict
	switch x.chooser(p, v, r) {
	case registry.LocalRotation:
		result = x.rotateLocally(p, v, r)
	case registry.Owner:
		result = x.rotateByOwner(p, v, r)
	default:
		result = x.chooseHere(p, v, r)
	}
	if result.why == refusedAll {
		x.failNoneAvailable(r)
		return verdict{}
	}
	return result
}

// resolve returns the procedure for a call: the one with exactly its URI, else the best matching
// pattern. It returns nil if this replica knows neither.
func (x *calls) resolve(r *routing) *registry.Procedure {
	p, ok := x.table.Procedures.Get(r.procedure)
	other := ok && !r.isFor(p)
	if other || r.pattern && (!ok || !p.Callees().Served()) { // it is gone, or another name has the id
		r.procedure, r.pattern = x.table.IDOf(r.called()), false
		p, ok = x.table.Procedures.Get(r.procedure)
		ok = ok && r.isFor(p)
	}
	if ok && p.Callees().Served() {
		return p
	}
	if r.uri == "" {
		return nil
	}
	if p := x.table.MatchPattern(r.realm, r.uri); p != nil && p.Callees().Served() {
		r.procedure, r.pattern = p.ID, true
		return p
	}
	return nil
}

// callFrame returns the frame that sends a call to another replica.
func (x *calls) callFrame(kind frameKind, p *registry.Procedure, r *routing) frame {
	f := frame{
		via: r.via, kind: kind, procedure: uint64(r.procedure), details: r.details, Payload: r.payload,
		flags: r.flags, timeout: r.timeout, skips: packSkips(&r.skip),
	}
	f.setBehind(r.behind)
	f.setKey(r.skip.Key)
	f.setRole(r.role)
	if r.caller != nil {
		f.setRole(r.caller.Role())
	}
	if p == nil {
		f.name = r.called()
		return f
	}
	f.name = p.Key
	if p.Key.Match != registry.Exact {
		f.text = r.uri
	}
	return f
}

// sendToOwner sends a call to the owner of the slot, which chooses the callee.
func (x *calls) sendToOwner(s *registry.Slot, r *routing) refusal {
	owner := s.Owner.Load()
	if owner == nil || owner == x.self || !owner.Up.Load() {
		if x.table.InMinority.Load() {
			x.refuseInMinority(r)
			return 0
		}
		return refusedNotOwner // a new one will be elected soon
	}
	if l := r.line(); owner.Full() || l != nil && l.awaitsOwner(owner) {
		return refusedNotOwner
	}
	p, ok := x.table.Procedures.Get(r.procedure)
	if !ok || !r.isFor(p) {
		p = nil
	}
	f := x.callFrame(frameDeal, p, r)
	if !x.sendCall(r, owner, &f) {
		return refusedNotOwner
	}
	return 0
}

// askOwner handles a call to a procedure without callees on this replica's list. The owner already
// knows a registration that was confirmed elsewhere a moment ago.
func (x *calls) askOwner(r *routing) refusal {
	s := &x.table.Slots[registry.SlotOf(r.procedure)]
	if x.ownedEpoch(s) == 0 {
		if r.procedureURI == "" {
			r.procedureURI = strings.Clone(r.uri)
		}
		if r.lacks = x.describeIdempotent(r); r.lacks != nil {
			return refusedMemory
		}
		return x.sendToOwner(s, r)
	}
	if p, ok := x.table.Find(r.called()); ok && len(p.Callees().Entries) > 0 {
		return refusedChanged
	}
	x.failNoProcedure(r)
	return 0
}

// calleeOf returns the session of a callee that is connected here.
func calleeOf(e *registry.Entry) Callee { return e.Handle.(Callee) }

// deliveries recycles deliveries. Each one would be allocated otherwise, since Callee is an
// interface.
var deliveries = sync.Pool{New: func() any { return new(Delivery) }}

// deliverTo delivers a call to a callee that is connected here.
func (x *calls) deliverTo(to Callee, p *registry.Procedure, stamp uint64, r *routing, caller Caller) refusal {
	d := deliveries.Get().(*Delivery)
	*d = Delivery{
		Via: r.via, Registration: p.ID, Caller: caller, Details: r.details, Payload: r.payload, Flags: r.flags,
		Timeout: r.timeout, Stamp: stamp, Tried: r.skip.Tried, Must: r.must, Role: r.role, called: p.Key.URI,
		lost: r.lost, place: r.place, key: r.skip.Key, calls: x, procedure: p,
	}
	v := p.Callees()
	d.Reports, d.Watched = r.reports || v.Selection == registry.LeastBusy, v.DetectsOutliers
	if p.Key.Match != registry.Exact {
		d.URI = r.uri
	}
	behind := r.behind
	if r.order != nil && r.order.remote.Load() {
		behind, _, _ = x.depart(r.order, nil, false)
	}
	var err error
	if behind == "" {
		err = to.Deliver(d)
	} else {
		err = x.marks.deliver(x, to, p, d, behind, r.number)
	}
	*d = Delivery{}
	deliveries.Put(d)
	if err == nil {
		return 0
	}
	if lacks, ok := errors.AsType[NoRoom](err); ok && r.caller != nil && !r.must {
		r.lacks = lacks.Waiter
		return refusedMemory
	}
	return refusalOf(err)
}

// refusalOf returns the reason for an error of Callee.Deliver.
func refusalOf(err error) refusal {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, waiting.ErrPaused):
		return refusedPaused
	case errors.Is(err, ErrLimit):
		return refusedLimit
	case errors.Is(err, ErrBusy):
		return refusedBusy
	}
	return refusedGone
}

// sendCall sends a call of a caller here to another replica and stores where it is.
func (x *calls) sendCall(r *routing, to *registry.Member, f *frame) bool {
	f.call = x.last.Add(1)
	if r.flags&Progress != 0 && r.progress == nil {
		r.progress = newProgressiveCall()
	}
	var w *callPath
	var departure uint32
	if r.order != nil {
		var behind string
		behind, w, departure = x.depart(r.order, to, f.kind == frameDeal)
		f.setBehind(behind)
	}
	x.open.set(f.call, openCall{
		caller: r.caller, procedure: r.procedure, at: to, realm: r.realm, uri: r.procedureURI, progress: r.progress,
		lost: r.lost, place: r.place, path: w, departure: departure,
	})
	r.caller.Sent(f.call)
	if sendTo(to, f) {
		if !r.caller.Open() {
			// The call was canceled meanwhile: with an earlier number, or with this one before the call was sent.
			i := &Interruption{Mode: KillNoWait, Reason: wamp.ErrCanceled}
			if !x.cancelAt(f.call, i) {
				sendTo(to, x.cancelFrame(f.call, r.procedure, nil, i))
			}
		}
		return true
	}
	// If the call is no longer stored, it was answered when the links broke.
	_, mine := x.open.take(f.call)
	return !mine
}

// pause waits for a short time.
type pause struct{ clock clock }

func (p pause) WaitRoom(ctx context.Context) error {
	over := make(chan struct{})
	p.clock.AfterFunc(routePause, func() { close(over) })
	select {
	case <-over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
