package calls

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// After a router has refused a call, it also refuses the calls behind it, until the caller's router sends a wire.PathProbe.
// That keeps the calls in order; see package waiting. This file starts and ends these refusals, and forwards and answers
// wire.PathProbe frames.

// sendLocks is a striped RWMutex with which a new queue waits for the calls that are being sent without queueing. Such a
// call holds one stripe for reading, from its check for a queue until it is sent.
type sendLocks [8]struct {
	sync.RWMutex
	_ [40]byte // pads each mutex to a cache line
}

// lastSent waits for the calls that are being sent without queueing, and returns a new call number. Calls with a lower
// number have been sent, and later calls will see the queues that exist now.
func (x *Router) lastSent() uint64 {
	var last uint64
	for i := range x.sendLocks {
		x.sendLocks[i].Lock()
		last = x.lastNumber.Add(1)
		x.sendLocks[i].Unlock()
	}
	return last
}

// onPathProbe handles the probe that a caller's router sends behind its calls in flight after a refusal. It stops refusing that
// router's later calls of the procedure, and forwards the probe to its destination or answers it.
func (x *Router) onPathProbe(via *backlog.Via, from *registry.Member, recall wire.PathProbe) {
	x.orderGuard.AcceptAfter(recall.Origin, uint64(recall.Procedure.ID), recall.LastCall)
	to := x.table.Member(recall.To)
	if to != nil && to != x.self && peer.Send(to, via, recall) {
		return
	}
	answer := wire.PathProbeAck{Procedure: recall.Procedure, LastCall: recall.LastCall, Through: from.Hash, To: recall.To}
	if from.Hash == recall.Origin {
		answer.Through = x.self.Hash
	}
	if !x.mayDispatch(recall.Procedure.ID) {
		answer.Reason = waiting.NotOwner
	}
	origin := x.table.Member(recall.Origin)
	if origin == x.self {
		x.onPathProbeAck(via, answer)
	} else if origin != nil {
		peer.Send(origin, via, answer)
	}
}

// onPathProbeAck tells a queue that its calls in flight on one path have all been delivered or returned.
func (x *Router) onPathProbeAck(via *backlog.Via, answer wire.PathProbeAck) {
	key, ok := x.table.KeyOf(answer.Procedure.ID)
	if !ok {
		return // the ID is unknown, so the procedure has no queue: a queue would keep the ID reserved
	}
	owns := answer.Reason == 0
	queues := x.queuesOf(key.Realm)
	queues.runOrPost(via, func() { queues.machine.ApplyProbeAck(key, answer.Through, answer.To, answer.LastCall, owns) })
}

// refuseLaterCalls makes this router refuse the calls that follow a refused call on the same path, so that they do not
// overtake it. number identifies the refused call.
func (x *Router) refuseLaterCalls(way waiting.OrderKey, procedure wamp.ID, number uint64, why waiting.Reason) {
	if x.orderGuard.StartRefusing(way, uint64(procedure), number, why, x.clock.Now()) {
		x.expireRefusals()
	}
}

func (x *Router) expireRefusals() {
	x.clock.AfterFunc(waiting.RefusalTTL, func() {
		if x.orderGuard.Expire(x.clock.Now()) {
			x.expireRefusals()
		}
	})
}
