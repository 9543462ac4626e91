package calls

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeKey identifies a registration of a callee.
type calleeKey struct {
	procedure wamp.ID
	stamp     uint64
}

// arbiters has the waiting.Arbiter of each callee here for which calls wait.
type arbiters struct {
	// byKey and all have the same arbiters, and count is their number. It saves calls a lookup if there are none.
	byKey registry.Shards[calleeKey, *arbiter]
	count atomic.Int64

	// mu is held to add and remove arbiters. A poll is scheduled while all is not empty.
	mu  sync.Mutex
	all []*arbiter

	instances instances
}

type arbiter struct {
	key calleeKey

	mu sync.Mutex
	waiting.Arbiter[*registry.Member]
	// resting reports that the callee has refused a call with a credit. It gets no more until it reports
	// room, or until the next poll.
	resting bool
	removed bool
	// instance is nil unless the callee has an instanceConcurrency. It is nil once the arbiter is removed.
	instance *instance
	// sharesTime reports queue.share: Time, as of the last roomAt.
	sharesTime bool
	// chargedCalls is the number of open calls for which the instance charges the procedure.
	chargedCalls int
}

func (s *arbiters) find(key calleeKey) *arbiter {
	if s.count.Load() == 0 {
		return nil
	}
	a, _ := s.byKey.Get(key)
	return a
}

// lockArbiter returns the arbiter of a callee with its lock held, and adds one if there is none.
func (x *Router) lockArbiter(key calleeKey) *arbiter {
	s := &x.arbiters
	a := s.find(key)
	if a != nil {
		a.mu.Lock()
		if !a.removed {
			return a
		}
		a.mu.Unlock()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	a = s.find(key)
	if a == nil {
		a = &arbiter{key: key}
		a.Random = x.Random
		s.byKey.Set(key, a)
		s.count.Add(1)
		s.all = append(s.all, a)
		if len(s.all) == 1 {
			x.clock.AfterFunc(waiting.PollInterval, x.pollArbiters)
		}
	}
	a.mu.Lock()
	return a
}

// pollArbiters removes the arbiters without tickets, and lets the others grant room that no callee has reported.
func (x *Router) pollArbiters() {
	s := &x.arbiters
	now := x.clock.Now()
	s.mu.Lock()
	s.all = slices.DeleteFunc(s.all, func(a *arbiter) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.Expire(now, func(m *registry.Member) bool { return !m.Up.Load() })
		a.removed = a.Empty() && !a.isCharged()
		if a.removed {
			s.instances.release(a)
			s.byKey.Delete(a.key)
			s.count.Add(-1)
		}
		return a.removed
	})
	remaining := slices.Clone(s.all)
	if len(remaining) > 0 {
		x.clock.AfterFunc(waiting.PollInterval, x.pollArbiters)
	}
	s.mu.Unlock()
	for _, a := range remaining {
		x.regrant(nil, a)
	}
}

// roomAt returns how many more calls the callee of an arbiter takes now, or 0 and the reason. It keeps the arbiter's
// instance and accounts current. a.mu must be held.
func (x *Router) roomAt(a *arbiter) (int, waiting.Reason) {
	p, ok := x.table.Procedures.Get(a.key.procedure)
	if !ok {
		a.CountCalls()
		return 0, waiting.Gone
	}
	v := p.Callees()
	e := v.FindAt(x.self, a.key.stamp)
	if e == nil {
		a.CountCalls()
		return 0, waiting.Gone
	}
	x.arbiters.instances.assign(x, a, v, e)
	a.sharesTime = v.Pool.SharesTime()
	if a.sharesTime && v.Pool.Queue.Fairness.By != "" {
		a.chargeRouters(x, sessionOf(e))
	} else {
		a.CountCalls()
	}
	if x.paused(p, v, e) {
		return 0, waiting.Paused
	}
	room, err := sessionOf(e).Room(p.ID)
	return room, reasonOf(err)
}

// admit delivers a call to a callee here, unless others wait for it. origin is the caller's router.
func (x *Router) admit(p *registry.Procedure, e *registry.Entry, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	v := p.Callees()
	switch {
	case v.Guarded && takesCallbacks(v, e): // its arbiter gives no credit
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	case x.paused(p, v, e):
		return waiting.Paused
	case e.Unreachable() && !v.Held && v.HasOther(&r.skip): // the router that chose it does not know that yet
		return waiting.Gone
	}
	key := calleeKey{p.ID, e.Stamp}
	if x.arbiters.count.Load() == 0 || x.arbiters.find(key) == nil && x.arbiters.instances.find(v, e) == nil {
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	}
	a := x.lockArbiter(key)
	defer a.mu.Unlock()
	room, lacks := x.roomAt(a)
	if a.instance != nil {
		room, lacks = a.instance.lock(a, room, lacks)
		defer a.instance.unlock(x, a, lacks)
		if lacks == waiting.Limit { // the callee may have a place, which belongs to another procedure
			return lacks
		}
	}
	why := a.Admit(origin, r.credited, room)
	if why != 0 {
		return cmp.Or(lacks, why)
	}
	why = x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	a.resting = a.resting || why != 0 && lacks == 0
	if why == 0 && a.instance != nil {
		a.instance.Served(a)
	}
	return why
}

// sendTicket sends a ticket of this router to the arbiter of a callee. If that is here, it returns its answer.
func (x *Router) sendTicket(via *backlog.Via, at *registry.Member, key calleeKey, t waiting.Ticket) waiting.Credit {
	if at == x.self {
		return x.askArbiter(via, key, at, t)
	}
	peer.Send(at, via, wire.Ticket{Procedure: wire.Procedure{ID: key.procedure}, Callee: key.stamp, Ticket: t})
	return waiting.Credit{}
}

// askArbiter passes the ticket of a member to the arbiter of a callee here. The result is that of grant.
func (x *Router) askArbiter(via *backlog.Via, key calleeKey, from *registry.Member, t waiting.Ticket) waiting.Credit {
	a := x.lockArbiter(key)
	defer a.mu.Unlock()
	a.Ask(from, t, x.clock.Now())
	return x.grant(via, a)
}

// grant sends credits for the room of a callee. It returns the one for this router, which is empty
// if there is none. a.mu must be held.
func (x *Router) grant(via *backlog.Via, a *arbiter) (own waiting.Credit) {
	if a.instance == nil && !a.Charges() && (a.Empty() || a.resting) {
		return own
	}
	room, why := x.roomAt(a)
	if a.instance != nil {
		room, why = a.instance.lock(a, room, why)
		defer a.instance.unlock(x, a, why)
	}
	if a.resting {
		return own
	}
	for _, g := range a.Grant(room, why, x.clock.Now()) {
		if g.To == x.self {
			own = g.Credit
		} else {
			peer.Send(g.To, via, wire.Credit{Procedure: wire.Procedure{ID: a.key.procedure}, Callee: a.key.stamp, Credit: g.Credit})
		}
	}
	return own
}

// regrant grants credits after the room of a callee here may have grown. a may be nil.
func (x *Router) regrant(via *backlog.Via, a *arbiter) {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.resting = false
	own := x.grant(via, a)
	a.mu.Unlock()
	x.useCredit(via, x.self, a.key, own)
}

// onTicket passes the ticket of another router to its arbiter. That can cause a credit for this router too.
func (x *Router) onTicket(via *backlog.Via, from *registry.Member, ticket wire.Ticket) {
	key := calleeKey{ticket.Procedure.ID, ticket.Callee}
	own := x.askArbiter(via, key, from, ticket.Ticket)
	x.useCredit(via, x.self, key, own)
}

func (x *Router) onCredit(via *backlog.Via, from *registry.Member, credit wire.Credit) {
	x.useCredit(via, from, calleeKey{credit.Procedure.ID, credit.Callee}, credit.Credit)
}

// useCredit passes the answer of an arbiter at a member, which may be this one, to the queue. If there is no
// queue, it withdraws the ticket.
func (x *Router) useCredit(via *backlog.Via, from *registry.Member, key calleeKey, credit waiting.Credit) {
	if credit == (waiting.Credit{}) {
		return
	}
	name, ok := x.table.KeyOf(key.procedure)
	if !ok { // an open queue keeps its id in the table, so there is none
		x.sendTicket(via, from, key, waiting.Ticket{})
		return
	}
	queues := x.queuesOf(name.Realm)
	queues.offer(via, func() {
		if !queues.machine.Credit(name, key.stamp, credit) {
			x.sendTicket(queues.via, from, key, waiting.Ticket{})
		}
	})
}

// wakeArbiters schedules regrant for the callees of a procedure.
func (x *Router) wakeArbiters(p *registry.Procedure) {
	if x.arbiters.count.Load() == 0 {
		return
	}
	x.clock.AfterFunc(0, func() {
		entries := p.Callees().Entries
		for i := range entries {
			if entries[i].Handle != nil {
				x.regrant(nil, x.arbiters.find(calleeKey{p.ID, entries[i].Stamp}))
			}
		}
	})
}

// Ended implements cluster.Realm.Ended, which has the contract.
func (x *Router) Ended(via *backlog.Via, registration, session wamp.ID) {
	p, ok := x.table.Procedures.Get(registration)
	if !ok {
		return
	}
	v := p.Callees()
	v.EachLocal(session, func(e *registry.Entry) {
		x.regrant(via, x.arbiters.find(calleeKey{p.ID, e.Stamp}))
		x.arbiters.instances.find(v, e).callEnded(x, via, p.ID)
		if v.Selection == registry.LeastBusy {
			p.RotationMu.Lock()
			x.reportLoad(p, e.Stamp, via)
			p.RotationMu.Unlock()
		}
	})
}
