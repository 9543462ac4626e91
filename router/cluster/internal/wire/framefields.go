package wire

import (
	"encoding/binary"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
)

// All kinds of frames share one layout. The functions here name what some kinds store in fields that
// are named for others.

// Behind returns the marks that a call must arrive behind.
func (f *Frame) Behind() string         { return f.Realm }
func (f *Frame) SetBehind(marks string) { f.Realm = marks }

// Role returns the role of a call's caller.
func (f *Frame) Role() []byte        { return f.Options.Raw }
func (f *Frame) SetRole(role []byte) { f.Options.Raw = role }

// Key returns Call.Key. A turn has none.
func (f *Frame) Key() uint64 {
	if f.Seq != 0 {
		return 0
	}
	return f.Epoch
}

func (f *Frame) SetKey(key uint64) { f.Epoch = key }

// Position returns the callRecord.position of a frameDeal. It is 0 if the owner has to draw one.
func (f *Frame) Position() uint16            { return uint16(f.Origin) }
func (f *Frame) SetPosition(position uint16) { f.Origin = uint64(position) }

// Turn returns the turn of a frameTurn, or the last one that a frameLoad includes.
func (f *Frame) Turn() registry.Turn {
	return registry.Turn{Epoch: f.Epoch, Seq: f.Seq, Stamp: f.Stamp}
}
func (f *Frame) SetTurn(t registry.Turn) { f.Epoch, f.Seq, f.Stamp = t.Epoch, t.Seq, t.Stamp }

// WantsLoad reports whether the owner of a turn asks for the load of the callee.
func (f *Frame) WantsLoad() bool         { return f.Kind == KindTurn && f.Progress }
func (f *Frame) SetWantsLoad(wants bool) { f.Progress = wants }

// Load returns the load in a frameLoad.
func (f *Frame) Load() registry.Load     { return registry.Load{Open: int(f.Call), Limit: int(f.Timeout)} }
func (f *Frame) SetLoad(open, limit int) { f.Call, f.Timeout = uint64(open), uint32(limit) }

// CancelFor returns the member that has the call of a frameCancel, or 0 if that is not known.
func (f *Frame) CancelFor() uint64 { return f.Stamp }

// RecallFor returns the member at the end of the path of a frameRecall or frameRecalled.
func (f *Frame) RecallFor() uint64 { return f.Stamp }

// Served returns Answer.Served of a frameAnswer.
func (f *Frame) Served() time.Duration { return time.Duration(f.Seq) }

// Calls yields the numbers of a frame that lists calls.
func (f *Frame) Calls(yield func(uint64) bool) {
	for b := f.Args; len(b) >= 8 && yield(binary.BigEndian.Uint64(b)); {
		b = b[8:]
	}
}

func (f *Frame) Ticket() waiting.Ticket {
	return waiting.Ticket{Calls: int(f.Call), Bytes: int(f.Seq), Waited: time.Duration(f.Epoch), Reason: f.Reason, Settles: f.Credited}
}

func (f *Frame) Credit() waiting.Credit { return waiting.Credit{Calls: int(f.Call), Reason: f.Reason} }

// Mark returns the mark of a frameEvent or frameKeep.
func (f *Frame) Mark() fanout.Mark {
	return fanout.Mark{Position: f.Seq, Queued: f.Progress, Confirm: f.Credited}
}

func (f *Frame) SetMark(m fanout.Mark) {
	f.Seq = m.Position
	f.Progress = m.Queued
	f.Credited = m.Confirm
}
