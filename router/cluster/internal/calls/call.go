package calls

import (
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Call implements cluster.Realm.Call, which has the contract.
func (x *Router) Call(realm string, c *Call) Waiter {
	var route routing
	route.fromCall(x, realm, c)
	if c.Must && x.refuseForbidden(&route) || !c.Caller.Open() {
		return nil
	}
	if x.sendAtOnce(&route) {
		return nil
	}
	now := x.clock.Now()
	if c.wait == nil {
		c.wait = &memoryWait{since: now}
	}
	lacks := route.lacks
	route.holdUsed = c.wait.noteAbsence(x.resolve(&route) == nil, now)
	if lacks == nil {
		lacks = x.wait(route)
	}
	// The dealer ends the wait for memory earlier, with an error that names the limit.
	if lacks != nil && now.Sub(c.wait.since) > RouteWait+time.Second {
		route.fail(wamp.ErrUnavailable, "there is no memory for a copy of the call")
		return nil
	}
	return lacks
}

// sendAtOnce is the fast path. It reports whether the call was sent or answered without a queue.
func (x *Router) sendAtOnce(r *routing) bool {
	if !x.Alone {
		// A recall must not be sent between the check for a queue and the frame; see lastSent.
		sending := &x.sending[r.via.Number()%uint32(len(x.sending))]
		sending.RLock()
		defer sending.RUnlock()
	}
	return !x.othersWait(r) && x.attempt(r).Reason == 0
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
	case r.isAddressed() && x.refuseAddressed(v, r):
		return waiting.Verdict{}
	case p == nil && r.creditFrom == nil:
		return waiting.Verdict{Reason: x.withoutCallee(r)}
	case len(v.Entries) == 0 || q != nil && q.Callees() != v:
		return waiting.Verdict{Reason: waiting.Changed}
	case q == nil && !x.Alone && x.formerOwner(p) != nil: // a queue has to recall the calls in flight first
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
		r.lacks = x.describeForCallees(r, p, v)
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

// withoutCallee handles a call for which this router knows no callee.
func (x *Router) withoutCallee(r *routing) waiting.Reason {
	if x.mayHold(r) {
		return waiting.NoCallee
	}
	p, ok := x.table.Find(r.called())
	if ok {
		// Its callees are drained, or are standbys of a service. The owner has no other one.
		v := p.Callees()
		if len(v.Entries) > 0 && !v.Served() {
			x.failNoProcedure(r)
			return 0
		}
	}
	q := r.queue()
	if q != nil && q.UsesHold() && r.wait.HoldUsed() >= waiting.OrderWait && !x.table.InMinority.Load() {
		x.failNoProcedure(r) // a registration would be known by now, and the call could be lost with the owner
		return 0
	}
	return x.askOwner(r)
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
	deal := wire.Deal{Key: r.skip.Key}
	r.toRequest(&deal.Request, p)
	if p != nil && p.Callees().Divided() {
		r.group(p.Callees())
		deal.Position = r.trafficPosition
	}
	r.asks = p == nil || !p.Callees().Served()
	if r.asks {
		x.noteQuestion(r.procedure, owner)
	} else {
		noteOwner(p, owner)
		deal.Listed = true
	}
	x.beginSend(r, &deal.Request, owner, true)
	f := peer.NewFrame()
	deal.Fill(f)
	if !x.endSend(r, deal.Number, owner, peer.SendFrame(owner, r.via, f)) {
		return waiting.NotOwner
	}
	return 0
}

// askOwner handles a call to a procedure without callees on this router's list. The owner already
// knows a registration that was confirmed elsewhere a moment ago.
func (x *Router) askOwner(r *routing) waiting.Reason {
	s := &x.table.Slots[registry.SlotOf(r.procedure)]
	if x.OwnedEpoch(s) == 0 {
		if r.name == "" {
			r.name = strings.Clone(r.uri)
		}
		r.lacks = x.describeForUnknownCallee(r)
		if r.lacks != nil {
			return waiting.NoMemory
		}
		return x.sendToOwner(s, r)
	}
	p, ok := x.table.Find(r.called())
	if ok && p.Callees().Served() {
		return waiting.Changed
	}
	x.failNoProcedure(r)
	return 0
}

// memoryWait has the times of a call that waits for memory.
type memoryWait struct {
	since  time.Time
	absent time.Time // since when it has found no callee; zero while there is one
}
