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

// Package waiting explains bars and recalls. This file has the part outside of its machine: the router that
// raises a bar, and the way of a recall.

// sendLocks are held for reading, one by each call that has found no queue and is being sent.
type sendLocks [8]struct {
	sync.RWMutex
	_ [40]byte // fills a cache line
}

// lastSent returns a number that separates the calls that have left from those that will see the
// current queues.
func (x *Router) lastSent() uint64 {
	var last uint64
	for i := range x.sending {
		x.sending[i].Lock()
		last = x.last.Add(1)
		x.sending[i].Unlock()
	}
	return last
}

// onRecall forwards a recall to the member that it is for, or answers it.
func (x *Router) onRecall(via *backlog.Via, from *registry.Member, recall wire.Recall) {
	x.bars.Recall(recall.Origin, uint64(recall.Procedure.ID), recall.Last)
	to := x.table.Member(recall.To)
	if to != nil && to != x.self && peer.Send(to, via, recall) {
		return
	}
	answer := wire.Recalled{Procedure: recall.Procedure, Last: recall.Last, Through: from.Hash, To: recall.To}
	if from.Hash == recall.Origin {
		answer.Through = x.self.Hash
	}
	if !x.deals(recall.Procedure.ID) {
		answer.Reason = waiting.NotOwner
	}
	origin := x.table.Member(recall.Origin)
	if origin == x.self {
		x.onRecalled(via, answer)
	} else if origin != nil {
		peer.Send(origin, via, answer)
	}
}

// onRecalled passes the answer to a recall to the queue.
func (x *Router) onRecalled(via *backlog.Via, answer wire.Recalled) {
	key, ok := x.table.KeyOf(answer.Procedure.ID)
	if !ok {
		return // an open queue keeps its id in the table, so there is none
	}
	owns := answer.Reason == 0
	queues := x.queuesOf(key.Realm)
	queues.offer(via, func() { queues.machine.Recalled(key, answer.Through, answer.To, answer.Last, owns) })
}

// raiseBar makes the calls that follow a returned one on its way return, too.
func (x *Router) raiseBar(way waiting.Way, procedure wamp.ID, number uint64, why waiting.Reason) {
	if x.bars.Raise(way, uint64(procedure), number, why, x.clock.Now()) {
		x.expireBars()
	}
}

func (x *Router) expireBars() {
	x.clock.AfterFunc(waiting.BarLife, func() {
		if x.bars.Expire(x.clock.Now()) {
			x.expireBars()
		}
	})
}
