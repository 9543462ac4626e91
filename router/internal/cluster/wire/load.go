package wire

import "github.com/wamp-operator/wamp-operator/router/internal/registry"

// Load reports a callee's open calls and limit to the router that chooses a procedure's least busy callee. That router
// requests the first report by sending a Load in which Requester is set.
type Load struct {
	Procedure Procedure
	// Requester identifies the router that requests a report of the callee's load. It is 0 in a report.
	Requester uint64
	// Turn identifies the callee, and the last forwarded call that the reported load includes.
	Turn registry.Turn
	Load registry.Load
}

// Frame implements Message.
func (l Load) Frame() Frame {
	return Frame{
		Kind:      KindLoad,
		procedure: l.Procedure,
		origin:    l.Requester,
		epoch:     l.Turn.Epoch,
		seq:       l.Turn.Seq,
		stamp:     l.Turn.Stamp,
		number:    uint64(l.Load.Open),
		timeout:   uint32(l.Load.Limit),
	}
}

// Load returns the content of a frame of KindLoad.
func (f *Frame) Load() Load {
	return Load{
		Procedure: f.procedure,
		Requester: f.origin,
		Turn:      f.turn(),
		Load:      registry.Load{Open: int(f.number), Limit: int(f.timeout)},
	}
}
