package wire

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
)

// CreditRequest goes from a caller's router to a callee's router, and asks for permission to send waiting calls to the
// callee.
type CreditRequest struct {
	Procedure Procedure
	Callee    uint64
	Request   waiting.CreditRequest
}

// Frame implements Message.
func (r CreditRequest) Frame() Frame {
	return Frame{
		Kind:      KindCreditRequest,
		procedure: r.Procedure,
		stamp:     r.Callee,
		number:    uint64(r.Request.Calls),
		seq:       uint64(r.Request.Bytes),
		epoch:     uint64(r.Request.Waited),
		reason:    r.Request.Reason,
		bits:      bit(bitThird, r.Request.ReleasesCredit),
		origin:    uint64(r.Request.Flows),
		flags:     uint8(r.Request.Occupancy),
	}
}

// CreditRequest returns the content of a frame of KindCreditRequest.
func (f *Frame) CreditRequest() CreditRequest {
	return CreditRequest{
		Procedure: f.procedure,
		Callee:    f.stamp,
		Request: waiting.CreditRequest{
			Calls:          int(f.number),
			Bytes:          int(f.seq),
			Waited:         time.Duration(f.epoch),
			Reason:         f.reason,
			ReleasesCredit: f.has(bitThird),
			Flows:          int(f.origin),
			Occupancy:      waiting.Occupancy(f.flags),
		},
	}
}

// Credit answers a router's request to send waiting calls to a callee, usually with the number of calls that may be sent.
type Credit struct {
	Procedure Procedure
	Callee    uint64
	Credit    waiting.Credit
}

// Frame implements Message.
func (c Credit) Frame() Frame {
	return Frame{
		Kind:      KindCredit,
		procedure: c.Procedure,
		stamp:     c.Callee,
		number:    uint64(c.Credit.Calls),
		reason:    c.Credit.Reason,
		flags:     uint8(c.Credit.Occupancy),
	}
}

// Credit returns the content of a frame of KindCredit.
func (f *Frame) Credit() Credit {
	return Credit{
		Procedure: f.procedure,
		Callee:    f.stamp,
		Credit:    waiting.Credit{Calls: int(f.number), Reason: f.reason, Occupancy: waiting.Occupancy(f.flags)},
	}
}

// PathProbe is sent behind a procedure's calls in flight on one path between routers. Its answer shows that each of them has
// been delivered or sent back. It also ends the refusals with which routers on the path keep later calls from overtaking a
// refused call; see waiting.OrderGuard.
type PathProbe struct {
	Procedure Procedure
	// LastCall is larger than the numbers of the calls in flight, and smaller than the numbers of later calls.
	LastCall uint64
	// Origin is the callers' router.
	Origin uint64
	// To is the router at the end of the calls' path. An intermediate router forwards the frame to it.
	To uint64
}

// Frame implements Message.
func (p PathProbe) Frame() Frame {
	return Frame{Kind: KindPathProbe, procedure: p.Procedure, number: p.LastCall, origin: p.Origin, stamp: p.To}
}

// PathProbe returns the content of a frame of KindPathProbe.
func (f *Frame) PathProbe() PathProbe {
	return PathProbe{Procedure: f.procedure, LastCall: f.number, Origin: f.origin, To: f.stamp}
}

// PathProbeAck answers a PathProbe. It tells the callers' router directly that its calls on one path were all delivered or
// sent back.
type PathProbeAck struct {
	Procedure Procedure
	LastCall  uint64
	// Through is the first router of the path, and To the last one.
	Through uint64
	To      uint64
	// Reason is 0 if the sender may choose the procedure's callees for the whole cluster, and waiting.NotOwner otherwise.
	Reason waiting.Reason
}

// Frame implements Message.
func (a PathProbeAck) Frame() Frame {
	return Frame{
		Kind:      KindPathProbeAck,
		procedure: a.Procedure,
		number:    a.LastCall,
		origin:    a.Through,
		stamp:     a.To,
		reason:    a.Reason,
	}
}

// PathProbeAck returns the content of a frame of KindPathProbeAck.
func (f *Frame) PathProbeAck() PathProbeAck {
	return PathProbeAck{Procedure: f.procedure, LastCall: f.number, Through: f.origin, To: f.stamp, Reason: f.reason}
}
