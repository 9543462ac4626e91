package wire

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file sends frames to another router.
//
// A member has at most one [Link] in use. Frames on it arrive in the order in which they were sent, or the link
// breaks; then any number of the last ones are lost, and both routers learn of the break. Sending never blocks.
// Backpressure is up to the sender, which asks Member.Full or [FullFor] first where it has a choice.
//
// The protocols between routers rely on that order. This package contains the simplest of them, [Fences].

// Link transports frames of calls, answers and events to another router, in order.
type Link interface {
	registry.Link
	// Version returns the version of the link protocol.
	Version() int
	// Send appends a frame, which it may modify and must not keep. It never blocks. It reports false if the link
	// is closed and the frame was not sent.
	Send(f *Frame) bool
}

// FullFor reports whether the link to a member has no room for a frame of about size bytes. A small frame can have room
// although Member.Full is true.
func FullFor(to *registry.Member, size int) bool {
	link := to.Link.Load()
	return link != nil && (*link).Full() && (*link).FullFor(size)
}

// frames recycles frames. Each one would be allocated otherwise, since Link is an interface.
var frames = sync.Pool{New: func() any { return new(Frame) }}

// Send sends a message to a member. It reports false if there is no link. via is the connection that the calling
// goroutine reads, or nil; the frame is written with its next flush.
//
// The type parameter keeps the message off the heap.
func Send[M Message](to *registry.Member, via *backlog.Via, message M) bool {
	f := NewFrame()
	*f = message.Frame()
	return SendFrame(to, via, f)
}

// SendOn is like Send, but uses the given link instead of a member's current link.
func SendOn[M Message](link Link, via *backlog.Via, message M) bool {
	f := NewFrame()
	*f = message.Frame()
	f.Via = via
	sent := link.Send(f)
	recycle(f)
	return sent
}

// NewFrame returns an empty frame, to be filled and passed to SendFrame. The hot path of calls uses these two functions,
// because Send copies the message, which takes measurable time.
func NewFrame() *Frame { return frames.Get().(*Frame) }

// SendFrame is like Send, but takes a frame from NewFrame. The frame must not be used afterwards.
func SendFrame(to *registry.Member, via *backlog.Via, f *Frame) bool {
	f.Via = via
	link := to.Link.Load()
	sent := link != nil && (*link).(Link).Send(f)
	recycle(f)
	return sent
}

func recycle(f *Frame) {
	*f = Frame{}
	frames.Put(f)
}
