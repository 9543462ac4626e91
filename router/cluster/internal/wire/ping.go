package wire

import (
	"strings"
	"time"
)

const (
	// pingMark in the bits of pingMask distinguishes the number of a ping from that of any other fence. Link checks and
	// barriers have one of the two higher bits, and the fences of package control count from 1.
	pingMark = 0b001 << 61
	pingMask = 0b111 << 61
)

// pingPadding exceeds a jumbo frame.
var pingPadding = strings.Repeat(" ", 10<<10)

// Ping shows that the connection for calls works, and measures its round trip. It is encoded as a Fence, and its answer as
// a Fenced, so every release answers it.
type Ping struct {
	// Sent is the age of the link at the router that asks.
	Sent time.Duration
	// Large pads the frame. Routers before 0.9.0 do not pad their answer.
	Large bool
	// Answer is set in the answer, which repeats the other fields.
	Answer bool
}

// Frame implements Message.
func (m Ping) Frame() Frame {
	f := Frame{Kind: KindFence, number: pingMark | uint64(m.Sent)}
	if m.Answer {
		f.Kind = KindFenced
	}
	if m.Large {
		f.text = pingPadding
	}
	return f
}

// IsPing reports whether the frame is a ping or its answer.
func (f *Frame) IsPing() bool {
	return (f.Kind == KindFence || f.Kind == KindFenced) && f.number&pingMask == pingMark
}

// Ping returns the content of a frame for which IsPing reports true.
func (f *Frame) Ping() Ping {
	return Ping{Sent: time.Duration(f.number &^ pingMask), Large: f.text != "", Answer: f.Kind == KindFenced}
}
