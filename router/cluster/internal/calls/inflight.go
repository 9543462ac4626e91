package calls

import (
	"maps"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/ordering"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/internal/base/ring"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// openCall holds the record of a call that is on another router, or on its way there.
type openCall struct {
	callRecord
	procedure wamp.ID
	// at is the router that has the call. If the links to it break, the call is lost.
	at *registry.Member
	// forwarder is the owner that forwarded the call to at, if there is one. If the links between
	// the two break, the call may not have arrived.
	forwarder *registry.Member
	// killed reports that it was canceled with Kill.
	killed bool
	// asks reports that it went to the owner because this router knew no callee.
	asks bool
	// departure counts the call on its path until it is answered. It is the zero value if the order does not matter.
	departure ordering.SentCall
	// window is set when progressive results have arrived.
	window *resultWindow
}

// followed reports whether the caller has sent further calls behind this one.
func (c *openCall) followed() bool { return c.order != nil && c.order.paths.SentAfter(c.departure) }

// openShards is the number of locks in openCalls. Calls visit the shards in turn, so more of them would only take
// more of the processor's cache.
const openShards = 8

// openCalls are the calls of callers here that are on another router, by number. Consecutive numbers
// are in different shards, so concurrent calls rarely share a lock.
//
// Each of them is in stateInFlight, names the router that has it, and is in no queue.
type openCalls struct {
	shards [openShards]struct {
		sync.Mutex
		calls ring.Ring[uint64, openCall]
	}
}

// set adds a call with a new number.
func (o *openCalls) set(call uint64, c openCall) {
	s := &o.shards[call%openShards]
	s.Lock()
	s.calls.Put(call/openShards+1, c)
	s.Unlock()
}

func (o *openCalls) get(call uint64) (c openCall, ok bool) {
	s := &o.shards[call%openShards]
	s.Lock()
	found := s.calls.Get(call/openShards + 1)
	if found != nil {
		c = *found
		ok = true
	}
	s.Unlock()
	return c, ok
}

// update modifies a call while the lock is held. It reports false if there is no such call.
func (o *openCalls) update(call uint64, change func(*openCall)) bool {
	s := &o.shards[call%openShards]
	s.Lock()
	defer s.Unlock()
	found := s.calls.Get(call/openShards + 1)
	if found != nil {
		change(found)
	}
	return found != nil
}

// take removes a call and returns it. Only one of several goroutines gets it.
func (o *openCalls) take(call uint64) (openCall, bool) {
	c, ok := o.remove(call)
	c.departure.End()
	return c, ok
}

// remove is take for a call that still counts on its path.
func (o *openCalls) remove(call uint64) (openCall, bool) {
	s := &o.shards[call%openShards]
	s.Lock()
	c, ok := s.calls.Take(call/openShards + 1)
	s.Unlock()
	return c, ok
}

// each calls f for every call. It copies one shard at a time, so f may change it. The order is
// fixed, so that simulations are reproducible.
func (o *openCalls) each(f func(uint64, openCall)) {
	for i := range o.shards {
		s := &o.shards[i]
		s.Lock()
		if s.calls.Len() == 0 {
			s.Unlock()
			continue
		}
		content := map[uint64]openCall{}
		for id, c := range s.calls.All() {
			content[(id-1)*openShards+uint64(i)] = c
		}
		s.Unlock()
		for _, call := range slices.Sorted(maps.Keys(content)) {
			f(call, content[call])
		}
	}
}

// beginSend puts a call of a caller here in flight to a member, and completes its request. The frame must be sent
// next, and endSend called with the result. The record is stored first because the answer can arrive at once.
// dealt reports that the member chooses the callee.
func (x *Router) beginSend(r *routing, request *wire.Request, to *registry.Member, dealt bool) {
	x.guardAttributes(request, to)
	request.Number = x.last.Add(1)
	if r.flags&Progress != 0 && r.progress == nil {
		r.progress = newProgressiveCall()
	}
	open := openCall{callRecord: r.in(stateInFlight), procedure: r.procedure, at: to, asks: r.asks}
	if r.order != nil {
		open.departure, request.Behind = x.ordering.Depart(&r.order.paths, to, dealt)
	}
	x.open.set(request.Number, open)
	r.caller.Sent(request.Number)
}

// endSend completes beginSend. It reports false if the call was not sent, and must be routed elsewhere.
func (x *Router) endSend(r *routing, number uint64, to *registry.Member, sent bool) bool {
	if r.order != nil {
		r.order.paths.Sent()
	}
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

// onRouted stores where the owner has forwarded a call to.
func (x *Router) onRouted(owner *registry.Member, routed wire.Routed) {
	to := x.table.Member(routed.To)
	if to == x.self {
		return
	}
	open := x.open.update(routed.Number, func(c *openCall) {
		if to != nil {
			c.at = to
			c.forwarder = owner
		}
	})
	if !open {
		return
	}
	if to == nil || to != owner && mayHaveLost(to, routed.Number, owner) {
		c, taken := x.open.take(routed.Number)
		if taken {
			x.answerUnreachable(c.caller, int(c.lost))
		}
	}
}

// answers recycles answers. Each one would be allocated otherwise, since Caller is an interface.
var answers = sync.Pool{New: func() any { return new(Answer) }}

// onAnswer passes an answer to its caller. Only the first final answer finds the record.
func (x *Router) onAnswer(via *backlog.Via, from *registry.Member, answer wire.Answer) {
	var c openCall
	var ok bool
	if answer.Progress {
		c, ok = x.open.get(answer.Number)
	} else {
		c, ok = x.open.take(answer.Number)
	}
	if !ok {
		return
	}
	a := answers.Get().(*Answer)
	a.Via = via
	a.Progress = answer.Progress
	a.Error = answer.Error
	a.Lost = answer.Lost
	a.Served = answer.Served
	a.Details = answer.Details
	a.Payload = answer.Payload
	if a.Error != "" { // the callee's router may be of a release that leaves the mark in place
		a.Error, a.Payload = refusals.PassedOn(a.Error, a.Payload)
	}
	c.caller.Answer(a)
	*a = Answer{}
	answers.Put(a)
	if answer.Progress {
		x.countTaken(from, answer.Number, &c, answer.Payload.Size())
	}
}

// InFlight implements cluster.Realm.InFlight, which has the contract.
func (x *Router) InFlight(call uint64) bool {
	_, ok := x.open.get(call)
	return ok
}
