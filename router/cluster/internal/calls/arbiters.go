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

// arbiters holds a waiting.Arbiter for each local callee for which calls are waiting. An arbiter divides the callee's
// capacity among the callers' routers.
type arbiters struct {
	// byKey maps a local callee's registration to the state that divides its capacity among the waiting routers. count is
	// the number of entries. While it is 0, calls skip the lookup.
	byKey registry.Shards[calleeKey, *arbiter]
	count atomic.Int64

	// mu is held to add and remove entries of all and byKey. A periodic check for free capacity is scheduled while all is
	// not empty.
	mu  sync.Mutex
	all []*arbiter

	instances instanceLimits
}

type arbiter struct {
	key calleeKey

	mu sync.Mutex
	waiting.Arbiter[*registry.Member]
	// backingOff is true if the callee has refused a call although it appeared to have capacity. No router is then allowed
	// to send waiting calls until the callee reports free capacity, or until the next periodic check (pollArbiters).
	backingOff bool
	removed    bool
	// instance is the state of the instanceConcurrency limit that this registration shares with others of its session. It is
	// nil without such a limit, and once removed is true.
	instance *instanceLimit
	// sharesByTime is true if the procedure's queue.share was Time at the last check of the callee's capacity. The callee is
	// then shared by running time instead of by number of calls.
	sharesByTime bool
	// chargedCalls is the number of the procedure's open calls whose running time is being measured, so that the session's
	// procedures get equal time under their common limit, instanceConcurrency.
	chargedCalls int
}

func (s *arbiters) find(key calleeKey) *arbiter {
	if s.count.Load() == 0 {
		return nil
	}
	a, _ := s.byKey.Get(key)
	return a
}

// lockArbiter returns the state that divides a local callee's capacity among the routers with waiting calls, with its mutex
// locked. It creates the state if needed.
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

// pollArbiters periodically checks the local callees for free capacity that they have not reported, and offers it to the
// routers with waiting calls. It also removes the idle entries of x.arbiters.
func (x *Router) pollArbiters() {
	s := &x.arbiters
	now := x.clock.Now()
	s.mu.Lock()
	s.all = slices.DeleteFunc(s.all, func(a *arbiter) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.Expire(now, func(m *registry.Member) bool { return !m.Up.Load() })
		a.removed = a.Empty() && !a.measuresRunningCalls()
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

// refreshCapacity returns how many more calls a's callee accepts now, or 0 and the reason. It also updates which instanceConcurrency
// limit applies, and how much of the callee's time each router has used. a.mu must be held.
func (x *Router) refreshCapacity(a *arbiter) (int, waiting.Reason) {
	p, ok := x.table.Procedures.Get(a.key.procedure)
	if !ok {
		a.ShareByCallCount()
		return 0, waiting.Gone
	}
	v := p.Callees()
	e := v.FindAt(x.self, a.key.stamp)
	if e == nil {
		a.ShareByCallCount()
		return 0, waiting.Gone
	}
	x.arbiters.instances.assign(x, a, v, e)
	a.sharesByTime = v.Pool.SharesTime()
	if a.sharesByTime && v.Pool.Queue.Fairness.By != "" {
		a.updateRouterUsage(x, sessionOf(e))
	} else {
		a.ShareByCallCount()
	}
	if x.paused(p, v, e) {
		return 0, waiting.Paused
	}
	room, err := sessionOf(e).Room(p.ID)
	return room, reasonOf(err)
}

// admit delivers r to the local callee e, unless e is paused or busy, or other calls are waiting for e. It returns 0 or the
// reason for the refusal. origin is the caller's router.
func (x *Router) admit(p *registry.Procedure, e *registry.Entry, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	v := p.Callees()
	switch {
	// A callee that is paused for a handover still gets the calls that its own open calls may be waiting for. Deliver them
	// without checking that the caller's router was granted capacity, because none is granted during a pause.
	case v.Guarded && takesCallbacks(v, e):
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	case x.paused(p, v, e):
		return waiting.Paused
	// The router that chose e does not know yet that e is unreachable. Refuse the call, so that another callee gets it.
	case e.Unreachable() && !v.Held && v.HasOther(&r.skip):
		return waiting.Gone
	}
	key := calleeKey{p.ID, e.Stamp}
	if x.arbiters.count.Load() == 0 || x.arbiters.find(key) == nil && x.arbiters.instances.find(v, e) == nil {
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	}
	a := x.lockArbiter(key)
	defer a.mu.Unlock()
	room, lacks := x.refreshCapacity(a)
	if a.instance != nil {
		room, lacks = a.instance.lock(a, room, lacks)
		defer a.instance.unlock(x, a, lacks)
		// The callee is at a concurrency limit, or its session's free capacity is reserved for other procedures.
		if lacks == waiting.Limit {
			return lacks
		}
	}
	why := a.Admit(origin, r.credited, room)
	if why != 0 {
		return cmp.Or(lacks, why)
	}
	why = x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	a.backingOff = a.backingOff || why != 0 && lacks == 0
	if why == 0 && a.instance != nil {
		a.instance.RecordDelivery(a)
	}
	return why
}

// sendCreditRequest asks a callee's router (at) for permission to send waiting calls to the callee that key identifies. If
// that is this router, it returns the answer directly, and otherwise the zero value.
func (x *Router) sendCreditRequest(via *backlog.Via, at *registry.Member, key calleeKey, t waiting.CreditRequest) waiting.Credit {
	if at == x.self {
		return x.applyCreditRequest(via, key, at, t)
	}
	peer.Send(at, via, wire.CreditRequest{Procedure: wire.Procedure{ID: key.procedure}, Callee: key.stamp, Request: t})
	return waiting.Credit{}
}

// applyCreditRequest records a router's request to send waiting calls to the local callee that key identifies, and
// redistributes that callee's free capacity. It returns this router's own share, if any.
func (x *Router) applyCreditRequest(via *backlog.Via, key calleeKey, from *registry.Member, t waiting.CreditRequest) waiting.Credit {
	a := x.lockArbiter(key)
	defer a.mu.Unlock()
	a.SetRequest(from, t, x.clock.Now())
	return x.grant(via, a)
}

// grant divides the free capacity of a's callee among the waiting routers, and tells each how many calls it may send. It
// returns this router's own share, which may be zero. a.mu must be held.
func (x *Router) grant(via *backlog.Via, a *arbiter) (own waiting.Credit) {
	if a.instance == nil && !a.TracksUsage() && (a.Empty() || a.backingOff) {
		return own
	}
	room, why := x.refreshCapacity(a)
	if a.instance != nil {
		room, why = a.instance.lock(a, room, why)
		defer a.instance.unlock(x, a, why)
	}
	if a.backingOff {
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

// regrant lets waiting calls use the capacity that a's callee may have freed. a may be nil.
func (x *Router) regrant(via *backlog.Via, a *arbiter) {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.backingOff = false
	own := x.grant(via, a)
	a.mu.Unlock()
	x.useCredit(via, x.self, a.key, own)
}

// onCreditRequest handles another router's request to send waiting calls to a local callee. The callee's free capacity is
// divided anew, which may also let this router's own waiting calls through.
func (x *Router) onCreditRequest(via *backlog.Via, from *registry.Member, request wire.CreditRequest) {
	key := calleeKey{request.Procedure.ID, request.Callee}
	own := x.applyCreditRequest(via, key, from, request.Request)
	x.useCredit(via, x.self, key, own)
}

func (x *Router) onCredit(via *backlog.Via, from *registry.Member, credit wire.Credit) {
	x.useCredit(via, from, calleeKey{credit.Procedure.ID, credit.Callee}, credit.Credit)
}

// useCredit passes a permission to send calls to the queue that waits for it. key identifies the callee, and from is the
// callee's router, which may be this one. If the queue no longer exists, the request for capacity is withdrawn.
func (x *Router) useCredit(via *backlog.Via, from *registry.Member, key calleeKey, credit waiting.Credit) {
	if credit == (waiting.Credit{}) {
		return
	}
	name, ok := x.table.KeyOf(key.procedure)
	// The table keeps a procedure's ID while the procedure has a queue of calls. So no call waits for an unknown ID, and the
	// request for capacity is withdrawn.
	if !ok {
		x.sendCreditRequest(via, from, key, waiting.CreditRequest{})
		return
	}
	queues := x.queuesOf(name.Realm)
	queues.runOrPost(via, func() {
		if !queues.machine.ApplyCredit(name, key.stamp, credit) {
			x.sendCreditRequest(queues.writeBatch, from, key, waiting.CreditRequest{})
		}
	})
}

// wakeArbiters schedules a new distribution of free capacity for each local callee of p.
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

// CallEnded notes that a call of a local registration has ended, and offers the freed capacity to waiting calls. See
// cluster.Realm.Ended.
func (x *Router) CallEnded(via *backlog.Via, registration, session wamp.ID) {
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
