package calls

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// After a router has refused a call, it also refuses the calls behind it, until the caller's router sends a wire.PathProbe.
// That keeps the calls in order; see package waiting. This file starts and ends these refusals, and forwards and answers
// wire.PathProbe frames.

// sendLocks is a striped RWMutex that closes the race between creating a procedure's call queue and sending calls directly.
// A sender read-locks one stripe from checking that there is no queue until its call is sent. lastSent locks each stripe to
// wait for these senders.
type sendLocks [8]struct {
	sync.RWMutex
	_ [40]byte // pads each mutex to a cache line
}

// lastSent waits for the calls that are being sent without queueing, and returns a new call number. Calls with a lower
// number have been sent, and later calls will see the queues that exist now.
func (rt *Router) lastSent() uint64 {
	var last uint64
	for i := range rt.sendLocks {
		rt.sendLocks[i].Lock()
		last = rt.lastNumber.Add(1)
		rt.sendLocks[i].Unlock()
	}
	return last
}

// onPathProbe handles a wire.PathProbe. When a router has refused a call, it also refuses the calls behind it to keep them
// in order, and the caller's router sends this probe after the last of them. onPathProbe accepts that router's later calls
// of the procedure again, and forwards the probe to its destination or answers it.
func (rt *Router) onPathProbe(via *backlog.Via, from *registry.Member, recall wire.PathProbe) {
	rt.orderGuard.AcceptAfter(recall.Origin, uint64(recall.Procedure.ID), recall.LastCall)
	to := rt.table.Member(recall.To)
	if to != nil && to != rt.self && wire.Send(to, via, recall) {
		return
	}
	answer := wire.PathProbeAck{Procedure: recall.Procedure, LastCall: recall.LastCall, Through: from.Hash, To: recall.To}
	if from.Hash == recall.Origin {
		answer.Through = rt.self.Hash
	}
	if !rt.mayDispatch(recall.Procedure.ID) {
		answer.Reason = waiting.NotOwner
	}
	origin := rt.table.Member(recall.Origin)
	if origin == rt.self {
		rt.onPathProbeAck(via, answer)
	} else if origin != nil {
		wire.Send(origin, via, answer)
	}
}

// onPathProbeAck handles the answer to a wire.PathProbe. It tells the procedure's call queue that all calls sent ahead of
// the probe, through the same routers, have been delivered or sent back.
func (rt *Router) onPathProbeAck(via *backlog.Via, answer wire.PathProbeAck) {
	key, ok := rt.table.KeyOf(answer.Procedure.ID)
	if !ok {
		return // there is no queue to tell: the table keeps the ID of each procedure that has one
	}
	owns := answer.Reason == 0
	queues := rt.queuesOf(key.Realm)
	queues.runOrPost(via, func() { queues.machine.ApplyProbeAck(key, answer.Through, answer.To, answer.LastCall, owns) })
}

// refuseLaterCalls is called when this router has refused the call with the given number. It makes the router also refuse
// the following calls that match way (the caller's router, the procedure and the callee), so that they do not overtake that
// call.
func (rt *Router) refuseLaterCalls(way waiting.OrderKey, procedure wamp.ID, number uint64, why waiting.Reason) {
	if rt.orderGuard.StartRefusing(way, uint64(procedure), number, why, rt.clock.Now()) {
		rt.expireRefusals()
	}
}

func (rt *Router) expireRefusals() {
	rt.clock.AfterFunc(waiting.RefusalTTL, func() {
		if rt.orderGuard.Expire(rt.clock.Now()) {
			rt.expireRefusals()
		}
	})
}
