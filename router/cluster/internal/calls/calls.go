package calls

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/ordering"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// RouteWait is how long a call waits while no callee, or no owner of its rotation, can be reached.
	RouteWait = waiting.RouteWait
	// RoutePause is the pause before another attempt if there is nothing to wait for.
	RoutePause = 5 * time.Millisecond
)

// Waiter is what a call waits for if there is no room for it.
type Waiter interface {
	// WaitRoom blocks until there may be room.
	WaitRoom(ctx context.Context) error
}

// Router routes calls: at the caller's replica, at the owner of the procedure's slot, and at the
// callee's replica. Calls that do not wait share no exclusive lock. The order of the locks is in doc.go.
type Router struct {
	self  *registry.Member
	table *registry.Table
	Alone bool // there is no network, so no call is ever in transit
	// open are the calls of callers here that are on another replica.
	open openCalls
	// progressive are the callees here that have progressive calls from other replicas.
	progressive registry.Shards[remoteCall, remoteInvocation]
	// streams are the progressive results from callees here to callers on other replicas.
	streams     registry.Shards[remoteCall, *answerStream]
	rooms       waitingRooms
	arbiters    arbiters
	bars        waiting.Bars
	departures  departures
	audits      audits
	unsent      unsentReplies
	invocations invocationIndex
	ordering    *ordering.Keeper
	// balanced are the procedures for which this replica, as the owner, chooses the least busy
	// callee.
	balanced registry.Shards[wamp.ID, *registry.Procedure]
	last     atomic.Uint64
	clock    Clock
	Random   func(n int) int
	// pending calls f with the callee and the caller of each call that a callee here has not
	// answered.
	pending func(f func(Callee, Caller))
	// Eject marks the callee of a record here as ejected until a time, or removes the mark if that is
	// zero.
	Eject func(callee *registry.Record, until time.Time)
	// Memory is the budget of the router for frames that must be copied because they cannot be sent
	// at once.
	Memory *budget.Budget
	// Observe is called, if a test sets it, for each turn of a rotation, with the callees that were
	// skipped. It is called when the owner deals the turn, and when the callee's replica delivers
	// it.
	Observe func(p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool)
	// Displaced is called, if a test sets it, for each call that stays in a queue.
	Displaced func(Caller)
	// Returned is called, if a test sets it, for each call that has come back. See waitingRoom.requeue.
	Returned func(Caller, waiting.Refusal)
}

// Clock is the source of time. Tests replace it.
type Clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func())
}

// openCall holds the record of a call that is on another replica, or on its way there.
type openCall struct {
	callRecord
	procedure wamp.ID
	// at is the replica that has the call. If the links to it break, the call is lost.
	at *registry.Member
	// forwarder is the owner that forwarded the call to at, if there is one. If the links between
	// the two break, the call may not have arrived.
	forwarder *registry.Member
	// stamp identifies the callee. It is 0 if that is not known.
	stamp uint64
	// killed reports that it was canceled with Kill.
	killed bool
	// departure counts the call on its path until it is answered. It is the zero value if the order does not matter.
	departure ordering.Departure
	// window is set when progressive results have arrived.
	window *resultWindow
}

// routing is a call with its content while a callee is chosen for it, or while it waits. The record is the zero
// value if the caller is on another replica.
type routing struct {
	callRecord
	procedure wamp.ID
	uri       string // the URI that was called; empty if only the procedure's id is known
	pattern   bool   // procedure is a pattern that matches the URI
	flags     CallFlags
	timeout   uint32
	details   wamp.Dict
	payload   wamp.Payload
	skip      registry.Skip

	// These fields belong to one attempt.
	original *Call           // set while Realm.Call runs
	via      *backlog.Via    // the connection it came in on; nil if another goroutine reads that
	role     []byte          // of a caller on another replica
	behind   wire.Marks      // the marks that it must arrive behind, as received from the caller's replica
	number   uint64          // the number that it was sent with
	held     time.Duration   // how much of its hold it used while it waited for memory
	lacks    Waiter          // the memory that it needs, after waiting.NoMemory
	credit   *registry.Entry // the callee that has given a credit for it
	credited bool            // it is sent for a credit
	reports  bool            // the owner wants to know the load of the callee

	callMemory
}

func New(self *registry.Member, t *registry.Table, c Clock, pending func(func(Callee, Caller))) *Router {
	x := &Router{self: self, table: t, clock: c, Random: rand.IntN, pending: pending}
	x.ordering = ordering.NewKeeper(self, t, c, &x.last)
	x.progressive.Init()
	x.streams.Init()
	x.balanced.Init()
	x.rooms.queues.Init()
	x.rooms.byNumber.Init()
	x.arbiters.byKey.Init()
	t.OnCalleesChange = x.calleesChanged
	return x
}

// Call implements cluster.Realm.Call, which has the contract.
func (x *Router) Call(realm string, c *Call) Waiter {
	route := x.newRouting(realm, c)
	if c.Must && x.refuseForbidden(&route) || !c.Caller.Open() {
		return nil
	}
	var departing *sync.RWMutex
	if !x.Alone {
		departing = &x.departures[c.Via.Number()%uint32(len(x.departures))].RWMutex
		departing.RLock()
	}
	sent := !x.othersWait(&route) && x.attempt(&route).Reason == 0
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
	if room != nil && waited > RouteWait+time.Second { // the dealer ends the wait before, and names the limit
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

func (x *Router) newRouting(realm string, c *Call) routing {
	return routing{
		callRecord: callRecord{
			caller: c.Caller, realm: realm, order: c.Order, describe: c.Describe, described: c.described, lost: int32(c.Lost),
		},
		procedure: x.table.LikelyID(registry.ProcedureKey{Realm: realm, Match: registry.Exact, URI: c.URI}), uri: c.URI,
		details: c.Details, payload: c.Payload, flags: c.Flags, timeout: c.Timeout,
		skip: registry.Skip{Random: x.Random, Key: c.Key}, original: c, via: c.Via, callMemory: callMemory{must: c.Must},
	}
}

// attempt chooses a callee for a call of a caller here, and sends the call to it. Every such call leaves through
// here, also one that has waited or has a credit.
func (x *Router) attempt(r *routing) waiting.Verdict {
	p := x.resolve(r)
	v := registry.NoCallees
	if p != nil {
		v = p.Callees()
	}
	q := r.queue()
	switch {
	case p == nil && r.credit == nil:
		return waiting.Verdict{Reason: x.withoutCallee(r)}
	case len(v.Entries) == 0 || q != nil && q.Callees() != v:
		return waiting.Verdict{Reason: waiting.Changed}
	case v.Exclusive && x.table.InMinority.Load():
		x.refuseInMinority(r)
		return waiting.Verdict{}
	case v.AllDrained() && x.mayHold(r):
		return waiting.Verdict{Reason: waiting.NoCallee}
	case v.AllDrained():
		x.failDrained(r)
		return waiting.Verdict{}
	}
	if !r.pattern {
		r.name = p.Key.URI
	}
	if v.Flags != 0 {
		r.lacks = r.describeFor(v.Flags)
		if r.lacks != nil {
			return waiting.Verdict{Reason: waiting.NoMemory}
		}
	}
	r.findKey(v)
	verdict := x.route(p, v, r)
	if verdict.Reason == waiting.AllDeclined {
		x.failNoneAvailable(r)
		return waiting.Verdict{}
	}
	return verdict
}

// withoutCallee handles a call for which this replica knows no callee.
func (x *Router) withoutCallee(r *routing) waiting.Reason {
	if x.mayHold(r) {
		return waiting.NoCallee
	}
	if p, ok := x.table.Find(r.called()); ok {
		// Its callees are drained, or are standbys of a service. The owner has no other one.
		if v := p.Callees(); len(v.Entries) > 0 && !v.Served() {
			x.failNoProcedure(r)
			return 0
		}
	}
	q := r.queue()
	if q != nil && q.Held() && r.wait.Absent() >= waiting.OrderWait && !x.table.InMinority.Load() {
		x.failNoProcedure(r) // a registration would be known by now, and the call could be lost with the owner
		return 0
	}
	return x.askOwner(r)
}

// describeIdempotent informs the caller's dealer that the procedure is declared idempotent. That is
// necessary if the call goes to the owner because this replica knows no callee. It returns what the
// call must wait for before it can be sent.
func (x *Router) describeIdempotent(r *routing) Waiter {
	d := x.table.Declaration(r.called())
	if d == nil || !d.Idempotent {
		return nil
	}
	return r.describeFor(registry.Idempotent)
}

// request returns a call as it is sent to another router. p is nil if this router knows no callee.
func (r *routing) request(p *registry.Procedure) wire.Request {
	request := wire.Request{
		Procedure: wire.Procedure{ID: r.procedure},
		Flags:     uint8(r.flags),
		Timeout:   r.timeout,
		Details:   r.details,
		Payload:   r.payload,
		Skips:     wire.SkipsOf(&r.skip),
		Behind:    r.behind,
		Role:      r.role,
	}
	if r.caller != nil {
		request.Role = r.caller.Role()
	}
	if p == nil {
		request.Procedure.Name = r.called()
		return request
	}
	request.Procedure.Name = p.Key
	if p.Key.Match != registry.Exact {
		request.URI = r.uri
	}
	return request
}

// sendToOwner sends a call to the owner of the slot, which chooses the callee.
func (x *Router) sendToOwner(s *registry.Slot, r *routing) waiting.Reason {
	owner := s.Owner.Load()
	if owner == nil || owner == x.self || !owner.Up.Load() {
		if x.table.InMinority.Load() {
			x.refuseInMinority(r)
			return 0
		}
		return waiting.NotOwner // a new one will be elected soon
	}
	q := r.queue()
	if owner.Full() || q != nil && q.AwaitsOwner(owner) {
		return waiting.NotOwner
	}
	p, ok := x.table.Procedures.Get(r.procedure)
	if !ok || !r.isFor(p) {
		p = nil
	}
	deal := wire.Deal{Request: r.request(p), Key: r.skip.Key}
	if p != nil && p.Callees().Divided() && owner.Protocol.Load() >= wire.ProtocolPositions {
		r.group(p.Callees())
		deal.Position = r.position
	}
	x.beginSend(r, &deal.Request, owner, ownerChooses)
	if !x.endSend(r, deal.Number, owner, peer.Send(owner, r.via, deal)) {
		return waiting.NotOwner
	}
	return 0
}

// askOwner handles a call to a procedure without callees on this replica's list. The owner already
// knows a registration that was confirmed elsewhere a moment ago.
func (x *Router) askOwner(r *routing) waiting.Reason {
	s := &x.table.Slots[registry.SlotOf(r.procedure)]
	if x.OwnedEpoch(s) == 0 {
		if r.name == "" {
			r.name = strings.Clone(r.uri)
		}
		r.lacks = x.describeIdempotent(r)
		if r.lacks != nil {
			return waiting.NoMemory
		}
		return x.sendToOwner(s, r)
	}
	if p, ok := x.table.Find(r.called()); ok && p.Callees().Served() {
		return waiting.Changed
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
func (x *Router) deliverTo(to Callee, p *registry.Procedure, stamp uint64, r *routing, caller Caller) waiting.Reason {
	d := deliveries.Get().(*Delivery)
	*d = Delivery{
		Via: r.via, Registration: p.ID, Caller: caller, Details: r.details, Payload: r.payload, Flags: r.flags,
		Timeout: r.timeout, Stamp: stamp, Tried: r.skip.Tried, Must: r.must, Role: r.role, called: p.Key.URI,
		record: r.in(stateDelivered), key: r.skip.Key, calls: x, procedure: p,
	}
	v := p.Callees()
	d.Reports, d.Watched = r.reports || v.Selection == registry.LeastBusy, v.DetectsOutliers
	if p.Key.Match != registry.Exact {
		d.URI = r.uri
	}
	behind := r.behind
	if r.order != nil && r.order.paths.Remote() {
		behind = x.ordering.DepartHere(&r.order.paths)
	}
	var err error
	if behind == "" {
		err = to.Deliver(d)
	} else {
		err = x.deliverBehind(to, d, behind, r.number)
	}
	*d = Delivery{}
	deliveries.Put(d)
	if err == nil {
		return 0
	}
	if lacks, ok := errors.AsType[NoRoom](err); ok && r.caller != nil && !r.must {
		r.lacks = lacks.Waiter
		return waiting.NoMemory
	}
	return reasonOf(err)
}

// reasonOf returns the reason for an error of Callee.Deliver.
func reasonOf(err error) waiting.Reason {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, waiting.ErrPaused):
		return waiting.Paused
	case errors.Is(err, ErrLimit):
		return waiting.Limit
	case errors.Is(err, ErrBusy):
		return waiting.Busy
	}
	return waiting.Gone
}

// ownerChooses is the callee of a call that is sent to an owner.
const ownerChooses = 0

// beginSend puts a call of a caller here in flight to a member, and completes its request. The frame must be sent
// next, and endSend called with the result. The record is stored first because the answer can arrive at once.
func (x *Router) beginSend(r *routing, request *wire.Request, to *registry.Member, callee uint64) {
	request.Number = x.last.Add(1)
	if r.flags&Progress != 0 && r.progress == nil {
		r.progress = newProgressiveCall()
	}
	open := openCall{callRecord: r.in(stateInFlight), procedure: r.procedure, at: to, stamp: callee}
	if r.order != nil {
		open.departure, request.Behind = x.ordering.Depart(&r.order.paths, to, callee == ownerChooses)
	}
	x.open.set(request.Number, open)
	r.caller.Sent(request.Number)
}

// endSend completes beginSend. It reports false if the call was not sent, and must be routed elsewhere.
func (x *Router) endSend(r *routing, number uint64, to *registry.Member, sent bool) bool {
	if !sent {
		// If the call is no longer stored, it was answered when the links broke.
		_, stored := x.open.take(number)
		return !stored
	}
	if r.caller.Open() {
		return true
	}
	// The call was canceled meanwhile: with an earlier number, or with this one before the call was sent.
	i := &Interruption{Mode: KillNoWait, Reason: wamp.ErrCanceled}
	if !x.cancelAt(number, i) {
		peer.Send(to, nil, x.cancellation(number, r.procedure, nil, i))
	}
	return true
}

// pause waits for a short time.
type pause struct{ clock Clock }

func (p pause) WaitRoom(ctx context.Context) error {
	over := make(chan struct{})
	p.clock.AfterFunc(RoutePause, func() { close(over) })
	select {
	case <-over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// LastNumber returns a number that is at least that of every call so far.
func (x *Router) LastNumber() uint64 { return x.last.Load() }
