package calls

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// With LeastBusy, one router, the procedure's owner, chooses the callee for the calls of all routers, as for round-robin. It
// reads the load of its local callees directly. The other routers report the load of their callees whenever a call ends.

// balancer holds the callees' loads at the router that chooses the least busy callee of a procedure. It is valid for one
// uninterrupted period in that role. Procedure.RotationMu guards it.
type balancer struct {
	epoch uint64
	loads map[uint64]*remoteLoad // the loads of callees on other routers, by the unique ID of their registration
	// order keeps the callees sorted by load. It must be updated whenever a load falls.
	order registry.LoadOrder
}

// remoteLoad is the known load of a callee on another router.
type remoteLoad struct {
	member *registry.Member
	registry.Load
	// unreportedCalls holds the sequence numbers of the calls sent to the callee that its last load report does not include.
	unreportedCalls []uint64
}

// prepareLeastBusy makes the call r prefer the least busy callee, and returns the table of p's callee loads. It returns nil
// if p does not use LeastBusy. RotationMu must be held.
func (rt *Router) prepareLeastBusy(p *registry.Procedure, r *routing) *balancer {
	r.skip.Load = nil
	r.skip.Order = nil
	if p.Callees().Selection != registry.LeastBusy {
		return nil
	}
	b := rt.balancerOf(p)
	r.skip.Load = func(e *registry.Entry) registry.Load { return b.load(p, e) }
	// The cached order by load covers one callee list, so it cannot be used if spec.traffic divides the callees into groups.
	if !p.Callees().Divided() {
		r.skip.Order = &b.order
	}
	return b
}

// reorder restores the order by load, after the load of one callee may have fallen. stamp identifies that callee's
// registration.
func (b *balancer) reorder(p *registry.Procedure, stamp uint64) {
	b.order.Update(stamp, func(e *registry.Entry) registry.Load { return b.load(p, e) })
}

// balancerOf returns the table of p's callee loads, and creates it if needed. It discards a table from an earlier period in
// which this router chose p's callees, since other routers have chosen callees meanwhile.
func (rt *Router) balancerOf(p *registry.Procedure) *balancer {
	b, _ := p.Balancer.(*balancer)
	epoch := p.Slot.Active.Load()
	if b == nil || b.epoch != epoch {
		b = &balancer{epoch: epoch, loads: map[uint64]*remoteLoad{}}
		p.Balancer = b
		rt.leastBusyProcedures.Set(p.ID, p)
		if rt.newBalancers.Add(1) > rt.table.ProcedureCount.Load() { // prune rarely, so that the amortized cost is constant
			rt.pruneBalanced()
		}
	}
	return b
}

func (b *balancer) load(p *registry.Procedure, e *registry.Entry) registry.Load {
	if e.Handle != nil {
		open, limit := CalleeOf(e).Load(p.ID)
		return registry.Load{Open: open, Limit: limit}
	}
	l := b.loads[e.Stamp]
	if l != nil {
		return registry.Load{Open: l.Open + len(l.unreportedCalls), Limit: l.Limit}
	}
	return registry.Load{Limit: int(p.Callees().Concurrency)} // assume that the callee is idle until its first report
}

// countSentCall adds a call that was just sent to the remote callee e to e's load. b may be nil.
func (b *balancer) countSentCall(x *Router, p *registry.Procedure, e *registry.Entry, turn registry.Turn) {
	if b == nil {
		return
	}
	l := b.loads[e.Stamp]
	if l == nil {
		b.prune(p)
		l = &remoteLoad{member: e.Member, Limit: int(p.Callees().Concurrency)}
		b.loads[e.Stamp] = l
		// Ask the callee's router for the callee's load now. It otherwise reports only when a call ends, which can be much
		// later if the callee has long calls.
		wire.Send(e.Member, nil, wire.Load{Procedure: wire.Procedure{ID: p.ID}, Requester: x.self.Hash, Turn: turn})
	}
	l.unreportedCalls = append(l.unreportedCalls, turn.Seq)
}

// reportLoad reports a local callee's open calls and limit to the router that chooses p's least busy callee. stamp
// identifies the callee's registration. p.RotationMu must be held.
func (rt *Router) reportLoad(p *registry.Procedure, stamp uint64, via *backlog.Via) {
	b, balances := p.Balancer.(*balancer)
	if balances {
		b.reorder(p, stamp)
	}
	e := p.Callees().FindLocal(stamp)
	owner := p.Slot.Owner.Load()
	if e != nil && owner != nil && owner != rt.self {
		sendLoad(owner, p, e, p.EnsureRotation().Seen, via)
	}
}

// sendLoad sends the open calls and limit of the local callee e to owner, the router that chooses p's callees. seen
// identifies the last call from that router that the report includes.
func sendLoad(owner *registry.Member, p *registry.Procedure, e *registry.Entry, seen registry.Turn, via *backlog.Via) {
	seen.Stamp = e.Stamp
	open, limit := CalleeOf(e).Load(p.ID)
	wire.Send(owner, via, wire.Load{Procedure: wire.Procedure{ID: p.ID}, Turn: seen, Load: registry.Load{Open: open, Limit: limit}})
}

// dropDispatchedCall handles a forwarded call that is not delivered because it has already ended. With LeastBusy it reports the
// callee's load, since the router that chose the callee counts the call as open until then.
func (rt *Router) dropDispatchedCall(turn *wire.DispatchedCall) {
	p, ok := turn.Procedure.Find(rt.table)
	if !ok || !turn.WantsLoad {
		return
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if turn.Turn.Epoch >= p.Slot.Promised.Load() {
		p.EnsureRotation().Seen = turn.Turn
		rt.reportLoad(p, turn.Turn.Stamp, nil)
	}
}

// isIdle reports whether a local callee has no open call other than the call just delivered. stamp identifies its
// registration.
func (rt *Router) isIdle(p *registry.Procedure, stamp uint64) bool {
	e := p.Callees().FindLocal(stamp)
	if e == nil {
		return true
	}
	open, _ := CalleeOf(e).Load(p.ID)
	return open <= 1
}

// onLoad handles a report of a callee's open calls for LeastBusy, or another router's request for such a report.
func (rt *Router) onLoad(from *registry.Member, load wire.Load) {
	p, ok := load.Procedure.Find(rt.table)
	if !ok {
		return
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if load.Requester != 0 {
		// The calls that the requesting router has forwarded, up to load.Turn, arrived before this request, so the load
		// includes them.
		e := p.Callees().FindLocal(load.Turn.Stamp)
		if e != nil {
			sendLoad(from, p, e, load.Turn, nil)
		}
		return
	}
	if p.Callees().Selection != registry.LeastBusy {
		return
	}
	b := rt.balancerOf(p)
	l := b.loads[load.Turn.Stamp]
	if l == nil {
		b.prune(p)
		l = &remoteLoad{member: from}
		b.loads[load.Turn.Stamp] = l
	}
	l.Load = load.Load
	if load.Turn.Epoch == b.epoch {
		l.unreportedCalls = slices.DeleteFunc(l.unreportedCalls, func(turn uint64) bool { return turn <= load.Turn.Seq })
	}
	b.reorder(p, load.Turn.Stamp)
}

// prune deletes the loads of callees that have left, once they outnumber the current callees.
func (b *balancer) prune(p *registry.Procedure) {
	v := p.Callees()
	if len(b.loads) <= 2*len(v.Entries) {
		return
	}
	for stamp := range b.loads {
		if !slices.ContainsFunc(v.Entries, func(e registry.Entry) bool { return e.Stamp == stamp }) {
			delete(b.loads, stamp)
		}
	}
}

// pruneBalanced stops tracking callee loads for the LeastBusy procedures that no longer exist.
func (rt *Router) pruneBalanced() {
	rt.newBalancers.Store(0)
	rt.leastBusyProcedures.Each(func(id wamp.ID, p *registry.Procedure) {
		current, _ := rt.table.Procedures.Get(id)
		if current == p {
			return
		}
		taken, ok := rt.leastBusyProcedures.Take(id)
		if ok && taken != p { // the procedure was registered again meanwhile
			rt.leastBusyProcedures.Set(id, taken)
		}
	})
}

// dropLoads discards the loads of the callees at m after the links to m broke, since calls counted in them may have been
// lost.
func (rt *Router) dropLoads(m *registry.Member) {
	rt.pruneBalanced()
	rt.leastBusyProcedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		p.RotationMu.Lock()
		defer p.RotationMu.Unlock()
		b := rt.balancerOf(p)
		b.order.Forget()
		for stamp, l := range b.loads {
			if l.member == m {
				delete(b.loads, stamp)
			}
		}
	})
}
