package cluster

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Package waiting explains bars and recalls. This file has the part outside of its machine: the replica that
// raises a bar, and the way of a recall.

// departures has the calls that found no queue and are being sent. Each holds one of the locks for reading.
type departures [8]struct {
	sync.RWMutex
	_ [40]byte // fills a cache line
}

// lastSent returns a number that separates the calls that have left from those that will see the
// current queues.
func (x *calls) lastSent() uint64 {
	var last uint64
	for i := range x.departures {
		x.departures[i].Lock()
		last = x.last.Add(1)
		x.departures[i].Unlock()
	}
	return last
}

// onRecall forwards a recall to the member that it is for, or answers it.
func (x *calls) onRecall(from *registry.Member, f *frame) {
	x.bars.Recall(f.origin, f.procedure, f.call)
	to := x.table.Member(f.recallFor())
	if to != nil && to != x.self && sendTo(to, f) {
		return
	}
	answer := frame{via: f.via, kind: frameRecalled, procedure: f.procedure, name: f.name, call: f.call, origin: from.Hash, stamp: f.stamp}
	if from.Hash == f.origin {
		answer.origin = x.self.Hash
	}
	if x.ownedEpoch(&x.table.Slots[registry.SlotOf(wamp.ID(f.procedure))]) == 0 {
		answer.reason = waiting.NotOwner
	}
	origin := x.table.Member(f.origin)
	if origin == x.self {
		x.onRecalled(&answer)
	} else if origin != nil {
		sendTo(origin, &answer)
	}
}

func (x *calls) onRecalled(f *frame) {
	key, ok := x.table.KeyOf(wamp.ID(f.procedure))
	if !ok {
		return // a queue would hold the name
	}
	through := f.origin
	to := f.recallFor()
	last := f.call
	owns := f.reason == 0
	w := x.room(key.Realm)
	w.offer(f.via, func() { w.machine.Recalled(key, through, to, last, owns) })
}

// raiseBar makes the calls that follow a returned one on its way return, too.
func (x *calls) raiseBar(way waiting.Way, f *frame, why waiting.Reason) {
	if x.bars.Raise(way, f.procedure, f.call, why, x.clock.Now()) {
		x.expireBars()
	}
}

func (x *calls) expireBars() {
	x.clock.AfterFunc(waiting.BarLife, func() {
		if x.bars.Expire(x.clock.Now()) {
			x.expireBars()
		}
	})
}
