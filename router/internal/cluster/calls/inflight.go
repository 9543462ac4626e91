package calls

import (
	"maps"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/ordering"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// openCall is the state of a local caller's call that is at another router, or on its way there.
type openCall struct {
	callRecord
	procedure wamp.ID
	// currentRouter is the router that has the call. If the links to it break, the call is lost.
	currentRouter *registry.Member
	// forwarder is the router that chose the callee and forwarded the call to the callee's router, or nil. If the links
	// between the two break, the call may not have arrived.
	forwarder *registry.Member
	// killed is true if the call was canceled with mode Kill, and awaits the callee's answer.
	killed bool
	// calleeUnknown is true if this router knew no callee, and so sent the call to the router responsible for the procedure.
	calleeUnknown bool
	// sentCall marks the call as in flight until it is answered, so that its session's later calls on other paths do not
	// overtake it. It is the zero value if the order does not matter.
	sentCall ordering.SentCall
	// window is the flow control for progressive results. It is nil until the first one arrives.
	window *resultWindow
}

// laterCalls reports whether the caller has sent further calls behind this one. See [ordering.Session.SentAfter].
func (c *openCall) laterCalls() (sent bool, soleCallee wamp.ID) {
	if c.order == nil {
		return false, 0
	}
	return c.order.paths.SentAfter(c.sentCall)
}

// openShards is the number of locks in openCalls. Consecutive calls cycle through all shards, so more shards would only use
// more CPU cache.
const openShards = 8

// openCalls holds the local callers' calls that are at another router, by call number. Consecutive numbers are in different
// shards, so concurrent calls rarely share a lock.
//
// Invariant: each call is in stateInFlight, names the router that has it, and is in no queue.
type openCalls struct {
	shards [openShards]struct {
		sync.Mutex
		calls collections.Ring[uint64, openCall]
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
	c.sentCall.End()
	return c, ok
}

// remove removes a call and returns it. The call still counts as in flight for the ordering of its session's later calls,
// until its sentCall.End is called. The method take does both.
func (o *openCalls) remove(call uint64) (openCall, bool) {
	s := &o.shards[call%openShards]
	s.Lock()
	c, ok := s.calls.Take(call/openShards + 1)
	s.Unlock()
	return c, ok
}

// each calls f for every call. It copies one shard at a time, so f may modify o. The order is fixed, so that simulations are
// reproducible.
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

// beginSend records a local caller's call as in flight to the given router, and completes request. It must be followed by
// sending the frame, and by endSend with the result. The record is stored first because the answer can arrive at once.
// receiverChooses is true if the receiving router chooses the callee.
func (rt *Router) beginSend(r *routing, request *wire.Request, to *registry.Member, callee wamp.ID) {
	request.Number = rt.lastNumber.Add(1)
	if r.flags&Progress != 0 && r.progress == nil {
		r.progress = newProgressiveCall()
	}
	open := openCall{callRecord: r.withState(stateInFlight), procedure: r.procedure, currentRouter: to, calleeUnknown: r.calleeUnknown}
	if r.order != nil {
		open.sentCall, request.WaitFor = rt.ordering.BeginSend(&r.order.paths, to, callee)
	}
	rt.open.set(request.Number, open)
	r.caller.Sent(request.Number)
}

// endSend finishes sending a call to another router; sent is true if the link accepted the frame. It returns false if the
// call was not sent, and must be routed elsewhere.
func (rt *Router) endSend(r *routing, number uint64, to *registry.Member, sent bool) bool {
	if r.order != nil {
		r.order.paths.FinishSend()
	}
	if !sent {
		// If the call is no longer in rt.open, its caller was already answered when the links to the other router broke, so
		// it must not be routed again.
		_, stored := rt.open.take(number)
		return !stored
	}
	if r.caller.Open() {
		return true
	}
	// The call was canceled while it was being sent, so cancel it again. The first cancellation had no effect: it named the
	// number of an earlier attempt to send the call, or went out before the call.
	i := &Interruption{Mode: KillNoWait, Reason: wamp.ErrCanceled}
	if !rt.cancelRemote(number, i) {
		wire.Send(to, nil, rt.cancellation(number, r.procedure, nil, i))
	}
	return true
}

// onRouted records at which router a call is now, as reported by owner, the router that chose its callee. It fails the call
// if a broken link may already have lost it.
func (rt *Router) onRouted(owner *registry.Member, routed wire.Routed) {
	to := rt.table.Member(routed.To)
	if to == rt.self {
		return
	}
	open := rt.open.update(routed.Number, func(c *openCall) {
		if to != nil {
			c.currentRouter = to
			c.forwarder = owner
		}
	})
	if !open {
		return
	}
	if to == nil || to != owner && mayHaveLost(to, routed.Number, owner) {
		c, taken := rt.open.take(routed.Number)
		if taken {
			rt.answerUnreachable(c.caller, int(c.lostAttempts))
		}
	}
}

// answerPool is a pool of *Answer. Passing an Answer to the interface Caller would otherwise cost an allocation per call.
var answerPool = sync.Pool{New: func() any { return new(Answer) }}

// onAnswer passes an answer from another router to the local caller. Answers after the first final answer are dropped.
func (rt *Router) onAnswer(via *backlog.Via, from *registry.Member, answer wire.Answer) {
	var c openCall
	var ok bool
	if answer.Progress {
		c, ok = rt.open.get(answer.Number)
	} else {
		c, ok = rt.open.take(answer.Number)
	}
	if !ok {
		return
	}
	a := answerPool.Get().(*Answer)
	a.Via = via
	a.Progress = answer.Progress
	a.Error = answer.Error
	a.Lost = answer.Lost
	a.Served = answer.CalleeDuration
	a.Details = answer.Details
	a.Payload = answer.Payload
	c.caller.Answer(a)
	*a = Answer{}
	answerPool.Put(a)
	if answer.Progress {
		rt.countReceivedResult(from, answer.Number, &c, answer.Payload.Size())
	}
}

// InFlight reports whether call is at another router, or on its way there. See cluster.Realm.InFlight.
func (rt *Router) InFlight(call uint64) bool {
	_, ok := rt.open.get(call)
	return ok
}
