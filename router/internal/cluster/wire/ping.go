package wire

import (
	"strings"
	"time"
)

const (
	// Pings are encoded as Fence frames, and are recognized by the three highest bits of the frame's number: the bits in
	// pingMask equal pingTag. Other uses of Fence either set one of the two highest bits, or count up from 1.
	pingTag  = 0b001 << 61
	pingMask = 0b111 << 61
)

// pingPadding makes a large ping bigger than an Ethernet jumbo frame.
var pingPadding = strings.Repeat(" ", 10<<10)

// Ping checks the connection that carries calls between two routers, and measures its round trip. Like barriers and link
// checks, it is encoded as a Fence frame with a tagged number, and its answer as a FenceAck.
type Ping struct {
	// Sent is when the ping was sent, measured from the time at which the link came up at the pinging router.
	Sent time.Duration
	// Large is true if the frame is padded to exceed an Ethernet jumbo frame.
	Large bool
	// Answer is set in the answer, which repeats the other fields.
	Answer bool
}

// Frame implements Message.
func (p Ping) Frame() Frame {
	f := Frame{Kind: KindFence, number: pingTag | uint64(p.Sent)}
	if p.Answer {
		f.Kind = KindFenceAck
	}
	if p.Large {
		f.text = pingPadding
	}
	return f
}

// IsPing reports whether the frame is a ping or its answer.
func (f *Frame) IsPing() bool {
	return (f.Kind == KindFence || f.Kind == KindFenceAck) && f.number&pingMask == pingTag
}

// Ping returns the content of a frame for which IsPing reports true.
func (f *Frame) Ping() Ping {
	return Ping{Sent: time.Duration(f.number &^ pingMask), Large: f.text != "", Answer: f.Kind == KindFenceAck}
}
