package cluster

import (
	"encoding/binary"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// All kinds of frames share one layout. The functions here name what some kinds store in fields that
// are named for others.

// behind returns the marks that a call must arrive behind.
func (f *frame) behind() string         { return f.realm }
func (f *frame) setBehind(marks string) { f.realm = marks }

// role returns the role of a call's caller.
func (f *frame) role() []byte        { return f.options.Raw }
func (f *frame) setRole(role []byte) { f.options.Raw = role }

// key returns Call.Key. A turn has none.
func (f *frame) key() uint64 {
	if f.seq != 0 {
		return 0
	}
	return f.epoch
}

func (f *frame) setKey(key uint64) { f.epoch = key }

// position returns the callRecord.position of a frameDeal. It is 0 if the owner has to draw one.
func (f *frame) position() uint16            { return uint16(f.origin) }
func (f *frame) setPosition(position uint16) { f.origin = uint64(position) }

// turn returns the turn of a frameTurn, or the last one that a frameLoad includes.
func (f *frame) turn() registry.Turn {
	return registry.Turn{Epoch: f.epoch, Seq: f.seq, Stamp: f.stamp}
}
func (f *frame) setTurn(t registry.Turn) { f.epoch, f.seq, f.stamp = t.Epoch, t.Seq, t.Stamp }

// wantsLoad reports whether the owner of a turn asks for the load of the callee.
func (f *frame) wantsLoad() bool         { return f.kind == frameTurn && f.progress }
func (f *frame) setWantsLoad(wants bool) { f.progress = wants }

// load returns the load in a frameLoad.
func (f *frame) load() registry.Load     { return registry.Load{Open: int(f.call), Limit: int(f.timeout)} }
func (f *frame) setLoad(open, limit int) { f.call, f.timeout = uint64(open), uint32(limit) }

// cancelMode returns the mode of a frameCancel.
func (f *frame) cancelMode() CancelMode { return CancelMode(f.seq) }

// cancelFor returns the member that has the call of a frameCancel, or 0 if that is not known.
func (f *frame) cancelFor() uint64 { return f.stamp }

// recallFor returns the member at the end of the path of a frameRecall or frameRecalled.
func (f *frame) recallFor() uint64 { return f.stamp }

// served returns Answer.Served of a frameAnswer.
func (f *frame) served() time.Duration { return time.Duration(f.seq) }

// calls yields the numbers of a frame that lists calls.
func (f *frame) calls(yield func(uint64) bool) {
	for b := f.Args; len(b) >= 8 && yield(binary.BigEndian.Uint64(b)); {
		b = b[8:]
	}
}

// callee returns the callee of a frameTicket or frameCredit.
func (f *frame) callee() calleeKey { return calleeKey{wamp.ID(f.procedure), f.stamp} }

func ticketFrame(via *backlog.Via, key calleeKey, t waiting.Ticket) *frame {
	return &frame{
		via: via, kind: frameTicket, procedure: uint64(key.procedure), stamp: key.stamp, reason: t.Reason, credited: t.Settles,
		call: uint64(t.Calls), seq: uint64(t.Bytes), epoch: uint64(t.Waited),
	}
}

func (f *frame) ticket() waiting.Ticket {
	return waiting.Ticket{Calls: int(f.call), Bytes: int(f.seq), Waited: time.Duration(f.epoch), Reason: f.reason, Settles: f.credited}
}

func creditFrame(via *backlog.Via, key calleeKey, c waiting.Credit) *frame {
	return &frame{via: via, kind: frameCredit, procedure: uint64(key.procedure), stamp: key.stamp, reason: c.Reason, call: uint64(c.Calls)}
}

func (f *frame) credit() waiting.Credit { return waiting.Credit{Calls: int(f.call), Reason: f.reason} }
