package calls

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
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

func (ar *arbiters) find(key calleeKey) *arbiter {
	if ar.count.Load() == 0 {
		return nil
	}
	a, _ := ar.byKey.Get(key)
	return a
}

// lockArbiter returns the state that divides a local callee's capacity among the routers with waiting calls, with its mutex
// locked. It creates the state if needed.
func (rt *Router) lockArbiter(key calleeKey) *arbiter {
	s := &rt.arbiters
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
		a.Random = rt.Random
		s.byKey.Set(key, a)
		s.count.Add(1)
		s.all = append(s.all, a)
		if len(s.all) == 1 {
			rt.clock.AfterFunc(waiting.PollInterval, rt.pollArbiters)
		}
	}
	a.mu.Lock()
	return a
}

// pollArbiters periodically checks the local callees for free capacity that they have not reported, and offers it to the
// routers with waiting calls. It also removes the idle entries of rt.arbiters.
func (rt *Router) pollArbiters() {
	s := &rt.arbiters
	now := rt.clock.Now()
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
		rt.clock.AfterFunc(waiting.PollInterval, rt.pollArbiters)
	}
	s.mu.Unlock()
	for _, a := range remaining {
		rt.regrant(nil, a)
	}
}

// refreshCapacity returns how many more calls a's callee accepts now, or 0 and the reason. It also updates which instanceConcurrency
// limit applies, and how much of the callee's time each router has used. a.mu must be held.
func (rt *Router) refreshCapacity(a *arbiter) (int, waiting.Reason) {
	p, ok := rt.table.Procedures.Get(a.key.procedure)
	if !ok {
		a.ShareByCallCount()
		return 0, waiting.Gone
	}
	v := p.Callees()
	e := v.FindAt(rt.self, a.key.stamp)
	if e == nil {
		a.ShareByCallCount()
		return 0, waiting.Gone
	}
	rt.arbiters.instances.assign(rt, a, v, e)
	a.sharesByTime = v.Pool.SharesTime()
	if a.sharesByTime && v.Pool.Queue.Fairness.By != "" {
		a.updateRouterUsage(rt, CalleeOf(e))
	} else {
		a.ShareByCallCount()
	}
	if rt.pausedOrUnbacked(p, v, e) {
		return 0, waiting.Paused
	}
	if rt.awaitsMajority(nil, v, e) {
		return 0, waiting.Busy
	}
	room, err := CalleeOf(e).Room(p.ID)
	return room, reasonOf(err)
}

// admit delivers r to the local callee e, unless e is paused or busy, or other calls are waiting for e. It returns 0 or the
// reason for the refusal. origin is the caller's router.
func (rt *Router) admit(p *registry.Procedure, e *registry.Entry, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	v := p.Callees()
	switch {
	// A callee that is paused for a handover still gets the calls that its own open calls may be waiting for. Deliver them
	// without checking that the caller's router was granted capacity, because none is granted during a pause.
	case v.Guarded && takesCallbacks(v, e):
		return rt.deliverTo(CalleeOf(e), p, e.Stamp, r, caller)
	case rt.paused(p, v, e):
		return waiting.Paused
	case rt.awaitsMajority(r.writeBatch, v, e):
		return waiting.Busy
	// The router that chose e does not know yet that e is unreachable. Refuse the call, so that another callee gets it.
	case e.Unreachable() && !v.Held && v.HasOther(&r.skip):
		return waiting.Gone
	}
	key := calleeKey{p.ID, e.Stamp}
	if rt.arbiters.count.Load() == 0 || rt.arbiters.find(key) == nil && rt.arbiters.instances.find(v, e) == nil {
		return rt.deliverTo(CalleeOf(e), p, e.Stamp, r, caller)
	}
	a := rt.lockArbiter(key)
	defer a.mu.Unlock()
	room, lacks := rt.refreshCapacity(a)
	if a.instance != nil {
		room, lacks = a.instance.lock(a, room, lacks)
		defer a.instance.unlock(rt, a, lacks)
		// The callee is at a concurrency limit, or its session's free capacity is reserved for other procedures.
		if lacks == waiting.Limit {
			return lacks
		}
	}
	why := a.Admit(origin, r.credited, room)
	if why != 0 {
		return cmp.Or(lacks, why)
	}
	why = rt.deliverTo(CalleeOf(e), p, e.Stamp, r, caller)
	a.backingOff = a.backingOff || why != 0 && lacks == 0
	if why == 0 && a.instance != nil {
		a.instance.RecordDelivery(a)
	}
	return why
}

// sendCreditRequest asks a callee's router (at) for permission to send waiting calls to the callee that key identifies. If
// that is this router, it returns the answer directly, and otherwise the zero value.
func (rt *Router) sendCreditRequest(via *backlog.Via, at *registry.Member, key calleeKey, t waiting.CreditRequest) waiting.Credit {
	if at == rt.self {
		return rt.applyCreditRequest(via, key, at, t)
	}
	wire.Send(at, via, wire.CreditRequest{Procedure: wire.Procedure{ID: key.procedure}, Callee: key.stamp, Request: t})
	return waiting.Credit{}
}

// applyCreditRequest records a router's request to send waiting calls to the local callee that key identifies, and
// redistributes that callee's free capacity. It returns this router's own share, if any.
func (rt *Router) applyCreditRequest(via *backlog.Via, key calleeKey, from *registry.Member, t waiting.CreditRequest) waiting.Credit {
	a := rt.lockArbiter(key)
	defer a.mu.Unlock()
	a.SetRequest(from, t, rt.clock.Now())
	return rt.grant(via, a)
}

// grant divides the free capacity of a's callee among the waiting routers, and tells each how many calls it may send. It
// returns this router's own share, which may be zero. a.mu must be held.
func (rt *Router) grant(via *backlog.Via, a *arbiter) (own waiting.Credit) {
	if a.instance == nil && !a.TracksUsage() && (a.Empty() || a.backingOff) {
		return own
	}
	room, why := rt.refreshCapacity(a)
	if a.instance != nil {
		room, why = a.instance.lock(a, room, why)
		defer a.instance.unlock(rt, a, why)
	}
	if a.backingOff {
		return own
	}
	for _, g := range a.Grant(room, why, rt.clock.Now()) {
		if g.To == rt.self {
			own = g.Credit
		} else {
			wire.Send(g.To, via, wire.Credit{Procedure: wire.Procedure{ID: a.key.procedure}, Callee: a.key.stamp, Credit: g.Credit})
		}
	}
	return own
}

// regrant lets waiting calls use the capacity that a's callee may have freed. a may be nil.
func (rt *Router) regrant(via *backlog.Via, a *arbiter) {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.backingOff = false
	own := rt.grant(via, a)
	a.mu.Unlock()
	rt.useCredit(via, rt.self, a.key, own)
}

// onCreditRequest handles another router's request to send waiting calls to a local callee. The callee's free capacity is
// divided anew, which may also let this router's own waiting calls through.
func (rt *Router) onCreditRequest(via *backlog.Via, from *registry.Member, request wire.CreditRequest) {
	key := calleeKey{request.Procedure.ID, request.Callee}
	own := rt.applyCreditRequest(via, key, from, request.Request)
	rt.useCredit(via, rt.self, key, own)
}

func (rt *Router) onCredit(via *backlog.Via, from *registry.Member, credit wire.Credit) {
	rt.useCredit(via, from, calleeKey{credit.Procedure.ID, credit.Callee}, credit.Credit)
}

// useCredit passes a permission to send calls to the queue that waits for it. key identifies the callee, and from is the
// callee's router, which may be this one. If the queue no longer exists, the request for capacity is withdrawn.
func (rt *Router) useCredit(via *backlog.Via, from *registry.Member, key calleeKey, credit waiting.Credit) {
	if credit == (waiting.Credit{}) {
		return
	}
	name, ok := rt.table.KeyOf(key.procedure)
	// The table keeps a procedure's ID while the procedure has a queue of calls. So no call waits for an unknown ID, and the
	// request for capacity is withdrawn.
	if !ok {
		rt.sendCreditRequest(via, from, key, waiting.CreditRequest{})
		return
	}
	queues := rt.queuesOf(name.Realm)
	queues.runOrPost(via, func() {
		if !queues.machine.ApplyCredit(name, key.stamp, credit) {
			rt.sendCreditRequest(queues.writeBatch, from, key, waiting.CreditRequest{})
		}
	})
}

// wakeArbiters schedules a new distribution of free capacity for each local callee of p.
func (rt *Router) wakeArbiters(p *registry.Procedure) {
	if rt.arbiters.count.Load() == 0 {
		return
	}
	rt.clock.AfterFunc(0, func() {
		entries := p.Callees().Entries
		for i := range entries {
			if entries[i].Handle != nil {
				rt.regrant(nil, rt.arbiters.find(calleeKey{p.ID, entries[i].Stamp}))
			}
		}
	})
}

// CallEnded notes that a call of a local registration has ended, and offers the freed capacity to waiting calls. See
// cluster.Realm.Ended.
func (rt *Router) CallEnded(via *backlog.Via, registration, session wamp.ID) {
	p, ok := rt.table.Procedures.Get(registration)
	if !ok {
		return
	}
	v := p.Callees()
	v.EachLocal(session, func(e *registry.Entry) {
		rt.regrant(via, rt.arbiters.find(calleeKey{p.ID, e.Stamp}))
		rt.arbiters.instances.find(v, e).callEnded(rt, via, p.ID)
		if v.Selection == registry.LeastBusy {
			p.RotationMu.Lock()
			rt.reportLoad(p, e.Stamp, via)
			p.RotationMu.Unlock()
		}
	})
}
