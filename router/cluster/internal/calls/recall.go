package calls

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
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
func (x *Router) lastSent() uint64 {
	var last uint64
	for i := range x.departures {
		x.departures[i].Lock()
		last = x.last.Add(1)
		x.departures[i].Unlock()
	}
	return last
}

// onRecall forwards a recall to the member that it is for, or answers it.
func (x *Router) onRecall(from *registry.Member, f *wire.Frame) {
	x.bars.Recall(f.Origin, f.Procedure, f.Call)
	to := x.table.Member(f.RecallFor())
	if to != nil && to != x.self && peer.Send(to, f) {
		return
	}
	answer := wire.Frame{Via: f.Via, Kind: wire.KindRecalled, Procedure: f.Procedure, Name: f.Name, Call: f.Call, Origin: from.Hash, Stamp: f.Stamp}
	if from.Hash == f.Origin {
		answer.Origin = x.self.Hash
	}
	if x.OwnedEpoch(&x.table.Slots[registry.SlotOf(wamp.ID(f.Procedure))]) == 0 {
		answer.Reason = waiting.NotOwner
	}
	origin := x.table.Member(f.Origin)
	if origin == x.self {
		x.onRecalled(&answer)
	} else if origin != nil {
		peer.Send(origin, &answer)
	}
}

func (x *Router) onRecalled(f *wire.Frame) {
	key, ok := x.table.KeyOf(wamp.ID(f.Procedure))
	if !ok {
		return // a queue would hold the name
	}
	through := f.Origin
	to := f.RecallFor()
	last := f.Call
	owns := f.Reason == 0
	w := x.room(key.Realm)
	w.offer(f.Via, func() { w.machine.Recalled(key, through, to, last, owns) })
}

// raiseBar makes the calls that follow a returned one on its way return, too.
func (x *Router) raiseBar(way waiting.Way, f *wire.Frame, why waiting.Reason) {
	if x.bars.Raise(way, f.Procedure, f.Call, why, x.clock.Now()) {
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
